package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncStep;
import dev.matriarch.protocol.sync.SyncView;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Performs the node machine's effects on a simulated {@code synchronous_standby_names}. */
final class SyncSettingWork {
  private static final Duration SILENCE = Duration.ofMillis(200);
  private static final long MARKER_BYTES = 8;

  private final Host host;
  private final Supervisor supervisor;
  private final Replication replication;
  private List<SyncView.Standby> standbys = List.of();
  private Optional<StandbyNames> proven = Optional.empty();
  private boolean seen;

  /** The run of PostgreSQL in which this agent applied the setting, and so can prove it. */
  private long watchedRun = -1;

  SyncSettingWork(Host host, Supervisor supervisor) {
    this.host = host;
    this.supervisor = supervisor;
    replication = host.postgres.replication;
  }

  HostObservations.Sync read() {
    var inForce = replication.inForce;
    var watched = watchedRun == host.postgres.run();
    if (!supervisor.node().holdsLease()) {
      standbys = List.of();
    }
    var state =
        new SyncState(
            inForce.values(),
            inForce.names(),
            proven.filter(it -> watched && it.equals(inForce.names())),
            seen);
    return new HostObservations.Sync(state, watched, inForce.wasSet(), standbys);
  }

  void perform(NodeEffect.OnSync effect) {
    switch (effect) {
      case NodeEffect.SyncPlanned(var step, _) -> {
        if (step instanceof SyncStep.Abandon) {
          host.world.marks.reached(Mark.SYNCHRONOUS_CHANGE_GIVEN_UP);
        }
      }
      case NodeEffect.ApplyStandbyNames(var names) -> {
        host.note(() -> "sets synchronous_standby_names to '%s'".formatted(names.format()));
        requireProven(host, host.postgres.timeline(), names, replication.inForce.names());
        watchedRun = host.postgres.run();
        replication.inForce.set(names);
        observe(30_000);
      }
      case NodeEffect.PrepareStandbyNames(var names) -> {
        if (host.postgres.phase == Postgres.Phase.STANDBY) {
          replication.inForce.configured(names);
        }
        observe(30_000);
      }
      case NodeEffect.ObserveStandbys() -> observe(3_000);
      case NodeEffect.WriteMarker() -> {
        host.postgres.write(MARKER_BYTES);
        observe(3_000);
      }
      case NodeEffect.EndSyncSession() -> {}
    }
  }

  /** The value with which {@code host} is promoted to {@code timeline}. */
  static StandbyNames atPromotion(Host host, NodeState node, int timeline) {
    var names =
        host.world.mutation == Mutation.NAMED_WITHOUT_A_PROOF
            ? StandbyNames.of(node.syncPolicy(host.id).settingFor(node.syncSet()), host.id)
            : StandbyProvisions.standbyNames(node);
    requireProven(host, timeline, names, StandbyNames.NONE);
    return names;
  }

  /**
   * A standby on a later timeline, or with other data, cannot connect at all. Data that was run as
   * a primary by hand since its proof is judged only if it runs as a standby again.
   */
  private static void requireProven(
      Host leader, int timeline, StandbyNames names, StandbyNames before) {
    var own = leader.postgres.wal.orElseThrow();
    for (var other : leader.world.hosts()) {
      var name =
          IncarnationName.format(new Incarnation(other.id, other.postgres.replication.incarnation));
      var diverged =
          other.postgres.wal.filter(
              it -> it.timeline() < timeline && it.isServedBy(own) && !it.isPrefixOf(own));
      var isKeptDown = other.postgres.foreign && other.postgres.phase != Postgres.Phase.STANDBY;
      Violation.require(
          diverged.isEmpty() || isKeptDown || !names.names(name) || before.names(name),
          () ->
              "%s lets %s confirm commits, whose WAL has diverged".formatted(leader.id, other.id));
    }
  }

  private void observe(long maxUs) {
    supervisor.later(
        host.world.dice.between(500, maxUs),
        now -> {
          seen = true;
          proven = replication.proven().map(_ -> replication.inForce.names());
          standbys =
              Stream.concat(
                      replication.connected().stream().map(it -> row(it, now)),
                      replication.copies().stream().map(it -> row(it, Optional.empty())))
                  .toList();
          return new NodeInput.SyncWorkEnded(now, false);
        });
  }

  private SyncView.Standby row(Replication standby, Duration now) {
    var suspected = standby.silence().filter(it -> it.compareTo(SILENCE) > 0).map(now::minus);
    return row(standby.identity(), suspected);
  }

  private SyncView.Standby row(Incarnation name, Optional<Duration> suspected) {
    return new SyncView.Standby(
        name, true, false, new Lsn(replication.confirmedBy(name)), suspected, Tags.NONE);
  }
}
