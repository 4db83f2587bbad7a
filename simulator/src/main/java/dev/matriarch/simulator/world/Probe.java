package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** What a simulated agent sees of its PostgreSQL. */
final class Probe {
  private static final long PAGE_BYTES = 1024;

  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private final Supervisor supervisor;
  private long count;
  private boolean looking;
  private OptionalLong next = OptionalLong.empty();

  Probe(Host host, Supervisor supervisor) {
    this.host = host;
    this.supervisor = supervisor;
    world = host.world;
    postgres = host.postgres;
  }

  /** How many observations have ended. */
  long count() {
    return count;
  }

  /** One observation runs at a time, and is out of date when it arrives. */
  void observe(long epoch) {
    if (looking) {
      next = OptionalLong.of(epoch);
      return;
    }
    looking = true;
    var postmaster =
        Optional.of(new Observation.Postmaster(1, postgres.startCount()))
            .filter(_ -> postgres.runs());
    var observation =
        new Observation(
            epoch,
            seen(),
            postmaster,
            postgres.faults.smartShutdown,
            postgres.wal.map(_ -> postgres.replication.incarnation),
            generation(),
            postgres.ahead,
            postgres.kept.observed(),
            false);
    host.agent()
        .later(
            world.delayUs(5_000, 0.02, 200_000),
            () -> {
              count++;
              looking = false;
              var waiting = next;
              next = OptionalLong.empty();
              waiting.ifPresent(this::observe);
              supervisor.take(now -> new NodeInput.Observed(now, observation, postgres.runs()));
            });
  }

  private long generation() {
    var current = supervisor.node().record().flatMap(ClusterRecord::generation).map(Generation::id);
    return current
        .filter(_ -> world.mutation == Mutation.REPLACED_DATA_COUNTS)
        .orElse(postgres.generation);
  }

  private Observation.Seen seen() {
    if (postgres.wal.isEmpty()) {
      return new Observation.Seen.NoData(false);
    }
    if (!postgres.runs() && postgres.faults.holdsProcesses()) {
      return new Observation.Seen.Killed();
    }
    var wal = postgres.wal.get();
    var id = Optional.of(wal.systemIdentifier());
    return switch (postgres.phase) {
      case NONE, STOPPED ->
          isDisowned() || postgres.ahead.isPresent()
              ? new Observation.Seen.NoData(true)
              : new Observation.Seen.Down(
                  wal.systemIdentifier(), postgres.checkpoint(), postgres.shutdown());
      case PROMOTING ->
          postgres.primaryOnDisk.isPresent()
              ? new Observation.Seen.Starting(id, true)
              : new Observation.Seen.Promoting();
      case PRIMARY ->
          postgres.stopping
              ? new Observation.Seen.Starting(id, true)
              : up(
                  wal,
                  new InstanceStatus.Primary(
                      wal.timeline(), wal.position().lsn(), wal.position().lsn()));
      case STANDBY ->
          postgres.stopping || !postgres.hasReplayed() || postgres.tail.refusesConnections()
              ? new Observation.Seen.Starting(
                  id,
                  false,
                  !postgres.stopping
                      && postgres.hasReplayed()
                      && postgres.replication.silence().isEmpty())
              : up(wal, standby());
    };
  }

  /** What the real probe finds is written into the data directory, so it outlives the record. */
  private boolean isDisowned() {
    var record = supervisor.node().record();
    postgres.disowned &=
        !TimelineOwnership.isAccepted(
            postgres.generation,
            postgres.timeline(),
            supervisor.node().replacement().generation(),
            record);
    postgres.disowned |=
        world.mutation != Mutation.HAND_PROMOTED_DATA_COUNT
            && postgres
                .primaryOnDisk
                .filter(it -> it > 1 || world.mutation != Mutation.FIRST_TIMELINE_EXEMPT)
                .filter(it ->
                    !TimelineOwnership.isAssigned(
                        host.id,
                        postgres.wal.orElseThrow().systemIdentifier(),
                        it,
                        postgres.promotedTo,
                        record))
                .isPresent();
    return postgres.disowned;
  }

  private InstanceStatus.Standby standby() {
    var replication = postgres.replication;
    var position = postgres.position();
    var end = Optional.of(new Lsn(position.lsn().bytes() + postgres.tail.partialBytes()));
    var source = replication.upstream.map(it -> it.address);
    var receiver =
        replication
            .silence()
            .map(it ->
                new InstanceStatus.WalReceiver(
                    2,
                    "streaming",
                    position.timeline(),
                    end,
                    replication
                        .upstream
                        .flatMap(from -> from.postgres.wal)
                        .map(wal -> wal.position().lsn()),
                    source,
                    Optional.of(replication.name()),
                    Optional.empty(),
                    Optional.of(it)));
    return new InstanceStatus.Standby(
        position.timeline(),
        end.filter(_ -> replication.hasStreamed()),
        Optional.of(new Lsn(postgres.tail.replayed())),
        Optional.empty(),
        false,
        replication.setting(),
        receiver);
  }

  private Observation.Seen up(Wal wal, InstanceStatus.Role role) {
    if ((postgres.faults.slow && count % 2 == 0)
        || (postgres.faults.sessionLost && postgres.faults.logins.isPresent())) {
      return new Observation.Seen.Unresponsive(
          Optional.of(wal.systemIdentifier()), "timeout", role instanceof InstanceStatus.Primary);
    }
    var senders = new ArrayList<InstanceStatus.WalSender>();
    for (var it : postgres.replication.connected()) {
      senders.add(sender(it.name(), it.identity(), it.walEnd(), it.endsInsideRecord()));
    }
    if (world.mutation != Mutation.COPY_TAKEN_FOR_THE_MEMBER) {
      for (var it : postgres.replication.copies()) {
        senders.add(sender(IncarnationName.format(it), it, Long.MAX_VALUE, false));
      }
    }
    var started = Instant.ofEpochSecond(postgres.startCount());
    return new Observation.Seen.Up(
        new InstanceStatus(
            wal.systemIdentifier(),
            0,
            started,
            role,
            List.of(),
            senders,
            world.slots.observed(host),
            Optional.of(new LoadedFiles(postgres.loadedRevision, started, false, false))),
        postgres.faults.needsHigherLimits);
  }

  private InstanceStatus.WalSender sender(
      String name, Incarnation identity, long walEnd, boolean endsInsideRecord) {
    var confirmed = postgres.replication.confirmedBy(identity);
    // The first part of a large record ends with a page.
    var isCut = confirmed == walEnd && endsInsideRecord;
    var flushed =
        Optional.of(new Lsn(isCut ? (confirmed / PAGE_BYTES + 1) * PAGE_BYTES : confirmed));
    // A standby that has skipped the fork's segment flushes later ones, but cannot replay them.
    var replayed =
        isCut && world.mutation == Mutation.PARTIAL_RECORD_CONFIRMED
            ? flushed
            : Optional.of(new Lsn(Math.min(confirmed, walEnd)));
    return new InstanceStatus.WalSender(
        "", name, Optional.empty(), "streaming", "", 0, flushed, flushed, flushed, replayed);
  }

  void perform(NodeEffect.OnWrites check) {
    switch (check) {
      case NodeEffect.TryCommit commit -> commit(commit.attempt());
      case NodeEffect.CheckLoad _ ->
          supervisor.later(1_000, now -> new NodeInput.LoadChecked(now, false));
      case NodeEffect.MeasureSpace() -> measureSpace();
    }
  }

  private void measureSpace() {
    if (postgres.faults.hangs()) {
      host.agent().later(100_000, this::measureSpace);
      return;
    }
    var space =
        new WalSpace(postgres.faults.disk == ServerFaults.Disk.FULL ? 0 : 1L << 40, 1 << 24);
    supervisor.later(1_000, now -> new NodeInput.SpaceMeasured(now, Optional.of(space)));
  }

  private void commit(long attempt) {
    if ((host.commitsHang || postgres.faults.hangs()) && postgres.phase == Postgres.Phase.PRIMARY) {
      host.agent().later(100_000, () -> commit(attempt));
      return;
    }
    var answer =
        postgres.phase == Postgres.Phase.PRIMARY && !postgres.faults.smartShutdown
            ? postgres
                .faults
                .logins
                .filter(it -> it != LoginFault.MISSING_LIBRARY)
                .map(it -> CommitAnswer.of(new LoginAnswer.Failed(it, "simulated")))
                .orElseGet(() -> new CommitAnswer.Written(postgres.position().lsn()))
            : new CommitAnswer.NotServing("no primary");
    supervisor.later(2_000, now -> new NodeInput.CommitTried(now, attempt, answer));
  }

  /** What the history file of {@code timeline} says. */
  Optional<RecordChange> fork(int timeline) {
    var way = new TreeMap<Integer, Lsn>();
    postgres
        .wal
        .filter(it -> it.timeline() == timeline)
        .ifPresent(
            wal -> wal.history().ancestors().forEach(it -> way.put(it.timeline(), it.forkLsn())));
    return Optional.ofNullable(way.lastEntry())
        .map(it -> new RecordChange.Forked(timeline, it.getValue(), "2026-01-01T00:00Z", way));
  }
}
