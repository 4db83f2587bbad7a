package dev.matriarch.actors.server;

import dev.matriarch.actors.settings.CollationComparison;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.NonEmpty;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.DisplacedPostmaster;
import dev.matriarch.postgres.process.IdleReplay;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes the local PostgreSQL: its process, its status over a persistent connection, or its
 * control file if it is stopped. One observation runs at a time, in the background.
 */
public final class Probe {
  private static final Logger LOG = LoggerFactory.getLogger(Probe.class);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * Requests an observation.
   *
   * @param epoch is copied into the observation
   * @param record the newest cluster record that this member knows
   * @param proposed the generation ID under which this agent has proposed its data to the cluster
   */
  public record Look(long epoch, Optional<ClusterRecord> record, Optional<Long> proposed)
      implements Command {}

  private record Looked(Observation observation) implements Command {}

  private final PostgresHost host;
  private final StatusQuery query;
  private boolean clearedUp;

  /** The start of the last standby whose collation versions were read. */
  private Instant comparedStart = Instant.MIN;

  /** The generation ID that was last read from the data directory. */
  private Optional<Long> generation = Optional.empty();

  /** As last read. */
  private Optional<KeptWal> kept = Optional.empty();

  /** From the request in progress. */
  private Optional<Long> proposed = Optional.empty();

  private Probe(PostgresHost host) {
    this.host = host;
    query = new StatusQuery(host::local, QUERY_TIMEOUT);
  }

  public static Behavior<Command> create(PostgresHost host, Consumer<Observation> watcher) {
    return Behaviors.setup(context -> new Probe(host).idle(watcher));
  }

  private Behavior<Command> idle(Consumer<Observation> watcher) {
    return Behaviors.receive(Command.class)
        .onMessage(Look.class, look -> begin(look, watcher))
        .onMessage(Looked.class, _ -> Behaviors.same())
        .onSignal(PostStop.class, _ -> closed())
        .build();
  }

  private Behavior<Command> begin(Look look, Consumer<Observation> watcher) {
    return Behaviors.setup(context -> {
      var self = context.getSelf();
      BackgroundTask.start("probe", () -> self.tell(new Looked(look(look).keeping(readKeptWal()))));
      return looking(watcher, Optional.empty());
    });
  }

  /** Only the newest of the requests that arrive meanwhile is kept. */
  private Behavior<Command> looking(Consumer<Observation> watcher, Optional<Look> next) {
    return Behaviors.receive(Command.class)
        .onMessage(Look.class, look -> looking(watcher, Optional.of(look)))
        .onMessage(
            Looked.class,
            looked -> {
              watcher.accept(looked.observation());
              return next.map(it -> begin(it, watcher)).orElseGet(() -> idle(watcher));
            })
        .onSignal(PostStop.class, _ -> closed())
        .build();
  }

  private Behavior<Command> closed() {
    query.close();
    return Behaviors.same();
  }

  /** Cleans up after a killed agent. No operation starts before the first observation has ended. */
  private void clearUpOnce() {
    if (clearedUp) {
      return;
    }
    clearedUp = true;
    CollationComparison.recall(host);
    switch (host.cleanUp()) {
      case Outcome.Done(var what) when what.isEmpty() -> {}
      case Outcome.Done(var what) -> LOG.info("cleaning up after a killed agent: {}", what);
      case Outcome.Failed(var reason) -> LOG.warn("{}", reason);
    }
  }

  private Observation look(Look look) {
    proposed = look.proposed();
    clearUpOnce();
    Optional<RunningPostmaster> running = Optional.empty();
    var lostLockFile = false;
    Seen seen;
    try {
      if (host.resources().mark().isOf(RebuildMark.Work.FOUNDING)) {
        return new Observation(
            look.epoch(), noData(true), Optional.empty(), false, Optional.empty());
      }
      // First, so that a new ID is never reported with the state of the directory before it.
      var unreadable = readGeneration();
      running = RunningPostmaster.find(host.dataDir());
      lostLockFile =
          running.isEmpty()
              && host.displaced().filter(DisplacedPostmaster::hasLostLockFile).isPresent();
      seen = seen(running, look.record());
      if (unreadable.isPresent()) {
        seen = withoutGeneration(seen, running.isPresent(), unreadable.get());
      }
    } catch (RuntimeException | Error e) {
      // An error must not make a running server look stopped.
      var why = "could not determine the state of PostgreSQL: " + e;
      seen =
          running.isPresent()
              ? new Seen.Unresponsive(Optional.empty(), why, isPrimaryByFiles())
              : new Seen.Unusable(why, true);
    }
    return new Observation(
        look.epoch(),
        seen,
        running.map(
            it -> new Observation.Postmaster(it.process().pid(), it.process().startTicks())),
        running.filter(it -> it.file().status() == PidFile.Status.STOPPING).isPresent(),
        host.agent().store().isPresent()
            ? host.incarnationFile().reportWithEtcd()
            : host.incarnationFile().read().report(),
        generation.orElse(Generation.NONE),
        // Last, so that data which this marker hides is never reported without the reason.
        seen instanceof Seen.NoData none && !none.remains()
            ? Optional.empty()
            : host.resources().mark().ahead(),
        Optional.empty(),
        lostLockFile);
  }

  private Optional<KeptWal> readKeptWal() {
    try {
      kept = host.keptWal().read();
    } catch (IOException e) {
      LOG.debug("could not read {}: {}", host.keptWal().directory(), e.toString());
    }
    return kept;
  }

  /** Returns why the ID could not be read. */
  private Optional<String> readGeneration() {
    try {
      generation = Optional.of(host.generationFile().read());
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "could not read the generation of the data: %s. Correct its permissions, or move the data directory away to have it cloned."
              .formatted(e));
    }
  }

  /** Data of an unknown generation is neither elected nor moved aside. */
  private Seen withoutGeneration(Seen seen, boolean runs, String why) {
    if (seen instanceof Seen.Down) {
      return unusable(why);
    }
    return runs && generation.isEmpty() && !(seen instanceof Seen.Killed)
        ? new Seen.Unresponsive(Optional.empty(), why, isPrimaryByFiles())
        : seen;
  }

  /** A server that was killed but has not exited is not queried, because it would not answer. */
  private Seen seen(Optional<RunningPostmaster> running, Optional<ClusterRecord> record) {
    if (RunningPostmaster.isStuckInKernel(host.dataDir())) {
      query.close();
      return new Seen.Killed();
    }
    return running.isPresent() ? running(running.get()) : stopped(record);
  }

  private Seen running(RunningPostmaster postmaster) {
    return switch (query.ask()) {
      case StatusQuery.Answer.Answered(var status) -> up(status);
      case StatusQuery.Answer.NotAccepting _ -> starting(postmaster);
      case StatusQuery.Answer.Unreachable(var why) ->
          postmaster.file().status() == PidFile.Status.READY ? silent(why) : starting(postmaster);
      case StatusQuery.Answer.TimedOut(var why) -> silent(why);
    };
  }

  /**
   * A promotion request stays in the file {@code promote} until all WAL is replayed, which can take
   * long.
   */
  private Seen up(InstanceStatus status) {
    if (status.role() instanceof InstanceStatus.Standby standby) {
      if (Files.exists(host.dataDir().resolve("promote"))) {
        return new Seen.Promoting(
            Optional.of(standby).filter(it -> it.toReplay() > Ranking.BACKLOG_BYTES));
      }
      consistent();
      if (!status.startedAt().equals(comparedStart)) {
        comparedStart = status.startedAt();
        CollationComparison.started(host);
      }
    }
    var stuck =
        status.role() instanceof InstanceStatus.Standby standby
            && standby.replayPaused()
            && host.needsHigherLimits();
    return new Seen.Up(status, stuck);
  }

  /** Removes the marker of a rebuild that ended before the standby had become consistent. */
  private void consistent() {
    var mark = host.resources().mark();
    if (mark.isOf(RebuildMark.Work.CLONE)
        || mark.isOf(RebuildMark.Work.DELTA)
        || mark.isOf(RebuildMark.Work.REWIND)) {
      try {
        mark.clear();
      } catch (IOException e) {
        LOG.warn("could not remove the rebuild marker file: {}", e.toString());
      }
    }
  }

  private boolean isPrimaryByFiles() {
    return Files.notExists(host.dataDir().resolve("standby.signal"));
  }

  private Seen starting(RunningPostmaster postmaster) {
    var asPrimary = isPrimaryByFiles();
    if (!asPrimary && ControlFile.hasPassedBackupEnd(host.dataDir())) {
      consistent();
    }
    var awaitsWal =
        !asPrimary
            && postmaster.file().status() != PidFile.Status.STOPPING
            && IdleReplay.isReached(postmaster.process());
    return new Seen.Starting(systemIdentifier(), asPrimary, awaitsWal);
  }

  private Seen silent(String why) {
    return new Seen.Unresponsive(systemIdentifier(), why, isPrimaryByFiles());
  }

  private Optional<String> systemIdentifier() {
    return host.control() instanceof ControlData.Reading.Read(var control)
        ? Optional.of(control.systemIdentifier())
        : Optional.empty();
  }

  private Seen stopped(Optional<ClusterRecord> record) {
    query.close(); // otherwise the first query after a restart would fail
    try {
      if (!NonEmpty.is(host.dataDir())) {
        return noData(false);
      }
      if (host.resources().mark().isOfDivergedData()
          && host.control() instanceof ControlData.Reading.Read(var control)
          && isAccepted(control, record)) {
        host.resources().mark().clear();
      }
      if (host.resources().mark().isSet()) {
        return noData(true);
      }
      // A failed start would count as damaged data.
      var missing = host.volumes().obstacleToStart();
      if (missing.isPresent()) {
        return unusable(
            "%s If its files are lost, run: matriarch reinit %s"
                .formatted(missing.get(), host.agent().name()));
      }
    } catch (IOException e) {
      return unusable("could not read %s: %s".formatted(host.dataDir(), e));
    }
    return switch (host.control()) {
      case ControlData.Reading.Unreadable(var reason) ->
          superseded(record).orElseGet(() -> unusable(reason));
      case ControlData.Reading.Read(var control) -> down(control, shutdown(control), record);
    };
  }

  private Seen unusable(String why) {
    return new Seen.Unusable(why, ServerProcesses.mayRunIn(host.dataDir()));
  }

  /** Data from before an upgrade is recognized although its binaries have been removed. */
  private Optional<Seen> superseded(Optional<ClusterRecord> record) {
    var id = generation.orElse(Generation.NONE);
    return ControlFile.read(host.dataDir())
        .filter(control ->
            record.filter(it -> it.supersedes(control.systemIdentifier(), id)).isPresent())
        .map(it -> new Seen.Down(it.systemIdentifier(), it.newest(), shutdown(it)));
  }

  private Seen noData(boolean remains) {
    var toRestore =
        !(host.agent().bootstrap().method() instanceof BootstrapMethod.InitDb)
            && !host.resources().mark().isOf(RebuildMark.Work.RESTORED);
    return new Seen.NoData(
        remains,
        toRestore,
        !host.agent().scripts().withoutLeader().isEmpty(),
        remains && host.resources().mark().isOf(RebuildMark.Work.DISOWNED));
  }

  private Seen down(ControlData control, Shutdown shutdown, Optional<ClusterRecord> record) {
    if (control.walLevel().equals("minimal")
        && record.flatMap(ClusterRecord::systemIdentifier).isEmpty()) {
      return unusable(
          "the data cannot be adopted, because it was last used with wal_level = minimal. Stop the"
              + " agent, and start and stop PostgreSQL once with wal_level = replica.");
    }
    var newest = control.newest();
    if (shutdown == Shutdown.STANDBY
        || isAccepted(control, record)
        || TimelineOwnership.isAssigned(
            host.agent().name(),
            control.systemIdentifier(),
            newest.timeline(),
            host.promotionFile().read(),
            record)) {
      return new Seen.Down(control.systemIdentifier(), newest, shutdown);
    }
    try {
      host.resources().mark().set(RebuildMark.Work.DISOWNED, host.dataDir());
      LOG.warn(
          "{} ran as primary on timeline {}, for which this member was never elected; it may have"
              + " been promoted manually, or started without standby.signal. The directory will be"
              + " moved aside and the member reinitialized from the leader.",
          host.dataDir(),
          newest.timeline());
      return new Seen.NoData(true, false, false, true);
    } catch (IOException e) {
      return unusable("could not mark the data directory for reinitialization: " + e);
    }
  }

  /** A base backup that was never started says "in production", as its source was. */
  private Shutdown shutdown(ControlData control) {
    var copied = Files.exists(host.dataDir().resolve("backup_label"));
    if (control.state().isUncleanPrimary() && !copied) {
      return Shutdown.PRIMARY_UNCLEAN;
    }
    return control.state() == ControlData.State.SHUT_DOWN && !copied
        ? Shutdown.PRIMARY_CLEAN
        : Shutdown.STANDBY;
  }

  private boolean isAccepted(ControlData control, Optional<ClusterRecord> record) {
    return TimelineOwnership.isAccepted(
        generation.orElse(Generation.NONE), control.newest().timeline(), proposed, record);
  }
}
