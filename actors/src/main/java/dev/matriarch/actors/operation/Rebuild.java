package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.LibpqLogin;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.StartFallback;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.BaseBackup;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.data.PartialTablespaces;
import dev.matriarch.postgres.data.ReplicaScript;
import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.SourceRules;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.timeline.Rejoin;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the local data into a standby of the leader, by crash recovery, rewind or clone. The
 * methods block.
 *
 * @param copied receives the progress, on any thread
 */
public record Rebuild(PostgresHost host, Consumer<Rebuilding.Amount> copied) {
  private static final Logger LOG = LoggerFactory.getLogger(Rebuild.class);

  /** Runs a crash recovery, and tells a failure of the host from a failure of the data. */
  OperationResult recovering(Supplier<OperationResult> recovery) {
    var obstacle =
        host.resources().tools().find() instanceof PostgresInstallation.Search.Missing(var reason)
            ? Optional.of(reason)
            : RunningPostmaster.beforeStart(host.dataDir());
    if (obstacle.isPresent()) {
      return notAttempted(obstacle.get());
    }
    var result = recovery.get();
    return result.outcome() instanceof Outcome.Failed(var reason)
            && ServerLog.showsHostObstacle(reason)
        ? notAttempted(reason)
        : result;
  }

  private static OperationResult notAttempted(String reason) {
    return new OperationResult(
        Operation.CRASH_RECOVERY,
        new Outcome.Failed(reason),
        new OperationResult.Learned.NotAttempted());
  }

  Outcome recoverCrash() {
    return host.withTools(tools -> recovery(tools).run());
  }

  private CrashRecovery recovery(Tools tools) {
    return new CrashRecovery(
        tools.binaries(),
        tools.user(),
        host.dataDir(),
        PostgresHost.LOCAL_WORK,
        new StartFallback(host).previous());
  }

  /**
   * Rewinds the data, and starts it as a standby of {@code leader}.
   *
   * @param timeline the leader's timeline
   * @param leads the current leader, which is polled to notice a change
   */
  public Rewind.Result rewind(
      DynamicSettings dynamic,
      Upstream leader,
      int timeline,
      Supplier<Optional<NodeId>> leads,
      BooleanSupplier mayFollow,
      Consumer<Guardian> watching,
      Rewind.Precaution precaution) {
    return switch (host.resources().tools().find()) {
      case PostgresInstallation.Search.Missing(var reason) -> new Rewind.Result.TryAgain(reason);
      case PostgresInstallation.Search.Found(var tools) -> {
        var obstacle = RunningPostmaster.beforeStart(host.dataDir());
        if (obstacle.isPresent()) {
          yield new Rewind.Result.TryAgain(obstacle.get());
        }
        if (endRecovery(tools, dynamic, watching) instanceof Outcome.Failed(var reason)) {
          yield Thread.currentThread().isInterrupted() || ServerLog.showsHostObstacle(reason)
              ? new Rewind.Result.TryAgain(reason)
              : new Rewind.Result.Cannot(reason);
        }
        var rewind =
            new Rewind(
                tools.binaries().directory(),
                tools.user().switchTo(),
                host.dataDir(),
                host.agentDir(),
                host.resources().mark(),
                Optional.empty(),
                archive(tools, dynamic),
                recovery(tools),
                host.settings().rewindOptions());
        var role = new LibpqLogin(host).unlocked(leader.reader(host.agent(), dynamic));
        var source =
            new Rewind.Source(
                leader.postgres(), role, timeline, dynamic.standbyCluster().isPresent());
        var result =
            rewind.from(
                source,
                watch("pg_rewind from", leader, leader, leads, Optional::empty),
                precaution);
        yield result instanceof Rewind.Result.Done
                && rebuilt(tools, dynamic, leader, leads, mayFollow, watching)
                    instanceof Outcome.Failed(var reason)
            ? new Rewind.Result.Broken(reason)
            : result;
      }
    };
  }

  private Rewind.Archive archive(Tools tools, DynamicSettings dynamic) {
    if (host.openArchive(tools, dynamic)) {
      return Rewind.Archive.FOR_BOTH;
    }
    return dynamic.backup().isPresent() && dynamic.standbyCluster().isEmpty()
        ? Rewind.Archive.FOR_SERVER
        : Rewind.Archive.NONE;
  }

  /** Cancels work whose source is no longer of use; see {@link SourceRules}. */
  SourceWatch watch(
      String work,
      Upstream source,
      Upstream leader,
      Supplier<Optional<NodeId>> leads,
      Supplier<Optional<String>> localObstacle) {
    return new SourceWatch(
        "%s %s".formatted(work, source.node()),
        source.postgres(),
        silence ->
            SourceRules.reasonToAbort(source.node(), leader.node(), leads.get(), silence)
                .or(localObstacle),
        copied);
  }

  /**
   * Starts a crashed standby without an upstream, and stops it cleanly. pg_rewind needs a clean
   * shutdown, and runs crash recovery itself only for a primary.
   */
  private Outcome endRecovery(Tools tools, DynamicSettings dynamic, Consumer<Guardian> watching) {
    var killed =
        !host.resources().mark().isSet()
            && RunningPostmaster.find(host.dataDir()).isEmpty()
            && host.control() instanceof ControlData.Reading.Read(var control)
            && control.state() == ControlData.State.IN_ARCHIVE_RECOVERY;
    if (!killed) {
      return new Outcome.Done("no crash recovery required");
    }
    var name = host.agent().name().value();
    var started = host.standby(tools, dynamic, Optional.empty(), name, watching);
    return started instanceof Outcome.Failed ? started : host.stop(false);
  }

  /**
   * Moves the existing data aside, clones a member, and starts a standby of the leader.
   *
   * @param sources are tried in this order, the leader last
   * @param leads see {@link #rewind}
   */
  Outcome copy(
      DynamicSettings dynamic,
      List<ReplicaMethod> methods,
      List<Upstream> sources,
      Supplier<Optional<NodeId>> leads,
      BooleanSupplier mayFollow,
      Consumer<Guardian> watching) {
    var leader = sources.getLast();
    return host.withToolsForClone(
        () -> majorOf(leader, dynamic),
        tools -> {
          var moved = new Remains(host.dataDir()).replace(host.ownDirectories());
          if (moved instanceof Outcome.Failed) {
            return moved;
          }
          Outcome copied = new Outcome.Failed("no replica creation method is available");
          for (var method : methods) {
            for (var from : sources) {
              copied =
                  copyBy(
                      method,
                      tools,
                      dynamic,
                      from,
                      leader,
                      watch(
                          "base backup from",
                          from,
                          leader,
                          leads,
                          () -> CloneSpace.exhausted(host.dataDir())));
              if (copied instanceof Outcome.Done || Thread.currentThread().isInterrupted()) {
                return copied instanceof Outcome.Failed
                    ? copied
                    : rebuilt(tools, dynamic, leader, leads, mayFollow, watching);
              }
              LOG.warn(
                  "could not create a replica with this method: {}",
                  copied instanceof Outcome.Failed(var why) ? why : "");
            }
          }
          return copied;
        });
  }

  /** For a server without an agent: a Patroni leader, or the source of a standby cluster. */
  private Optional<Integer> majorOf(Upstream source, DynamicSettings dynamic) {
    var role = source.logins(host.agent(), dynamic).replication();
    try {
      return Optional.of(new ReplicationProtocol(PgConnection.to(source.postgres(), role)).major());
    } catch (SQLException e) {
      // The clone reports that. A script may not even need the connection.
      LOG.debug("could not read the PostgreSQL version of {}: {}", source.node(), e.getMessage());
      return Optional.empty();
    }
  }

  /** The failure of a clone that would not fit beside the old data directory. */
  Optional<OperationResult> refusal(OperationResult.Against against) {
    try {
      var stillNeeded =
          new OperationResult.Learned.WalCompared(Rejoin.CLONE, against, Optional.empty());
      return CloneSpace.of(host.dataDir())
          .flatMap(CloneSpace::shortage)
          .map(it -> new OperationResult(Operation.CLONE, new Outcome.Failed(it), stillNeeded));
    } catch (IOException e) {
      LOG.warn("could not check the disk space for a clone: {}", e.toString());
      return Optional.empty();
    }
  }

  private Outcome copyBy(
      ReplicaMethod method,
      Tools tools,
      DynamicSettings dynamic,
      Upstream from,
      Upstream leader,
      SourceWatch watch) {
    var role = new LibpqLogin(host).unlocked(from.logins(host.agent(), dynamic).replication());
    var options = new TreeMap<>(host.settings().basebackup());
    try {
      host.walLocation()
          .requireNext()
          .ifPresent(it -> options.put(PostgresSettings.WALDIR, List.of(it.toString())));
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare the WAL directory: " + e);
    }
    return switch (method) {
      case ReplicaMethod.Copy() ->
          new BaseBackup(
                  tools.binaries().directory(),
                  tools.binaries().version().traits(),
                  tools.user().switchTo(),
                  host.dataDir(),
                  host.agentDir(),
                  host.resources().mark(),
                  options)
              .from(
                  new BaseBackup.Source(
                      from.postgres(),
                      role,
                      // Under the standby's name, an unfinished copy could confirm synchronous
                      // commits.
                      host.agent().name().value() + " copy",
                      // A standby advances its slots itself.
                      dynamic.useSlots()
                              && from.equals(leader)
                              && from.streams()
                              && from.source().isEmpty()
                          ? Optional.of(SlotNames.of(host.agent().name()))
                          : Optional.empty()),
                  watch);
      case ReplicaMethod.Script script ->
          new ReplicaScript(
                  script,
                  tools.user().switchTo(),
                  host.agent().scope(),
                  host.settings(),
                  host.resources().mark(),
                  host.resources().generation().get())
              .from(
                  from.postgres(),
                  dynamic.security().verifyServers() ? role.tls() : Map.of(),
                  watch);
    };
  }

  /**
   * Starts the rebuilt standby. Its application name has no incarnation number until the election
   * assigns one.
   *
   * <p>The marker of a clone is removed once PostgreSQL is consistent. It is also removed if a
   * complete copy fails to start: that has no position to be elected with, and another copy would
   * fail too. Rewound data needs the leader's WAL to become consistent, so the wait ends if the
   * leader is lost.
   */
  Outcome rebuilt(
      Tools tools,
      DynamicSettings dynamic,
      Upstream leader,
      Supplier<Optional<NodeId>> leads,
      BooleanSupplier mayFollow,
      Consumer<Guardian> watching) {
    var upstream = mayFollow.getAsBoolean() ? Optional.of(leader) : Optional.<Upstream>empty();
    var name = host.agent().name().value();
    var started =
        watch("start as a standby of", leader, leader, leads, Optional::empty)
            .during(() -> host.standby(tools, dynamic, upstream, name, watching));
    try {
      new PartialTablespaces(host.agentDir()).markComplete();
      if (started instanceof Outcome.Failed
          || host.isConsistent()
          || ControlFile.hasPassedBackupEnd(host.dataDir())) {
        host.resources().mark().clear();
      }
      return started;
    } catch (IOException e) {
      return new Outcome.Failed("could not remove the rebuild marker file: " + e);
    }
  }
}
