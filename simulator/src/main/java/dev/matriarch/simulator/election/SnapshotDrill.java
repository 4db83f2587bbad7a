package dev.matriarch.simulator.election;

import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;

/**
 * A synchronous standby is reverted to a snapshot, and the leader dies. No member may be elected
 * without the commits that this standby had confirmed, and one must be if they still exist. The
 * {@link Referee} makes no exception for this fault.
 */
final class SnapshotDrill {
  private static final long WITHIN_US = 15_000_000;
  private static final long ELECTIONS_US = 5_000_000;

  /** One observation of the standbys, and one heartbeat. */
  private static final long REMEMBERED_AFTER_US = 1_500_000;

  /** The longest time between two messages of a stream. */
  private static final long STREAMED_AFTER_US = 400_000;

  private final ElectionWorld world;
  private final Recovery recovery;
  private final Dice dice;

  SnapshotDrill(ElectionWorld world) {
    this.world = world;
    recovery = new Recovery(world);
    dice = world.dice.stream("snapshot drill");
  }

  void run() {
    if (!List.of(Mutation.NONE, Mutation.CONFIRMED_WAL_FORGOTTEN, Mutation.PARTIAL_RECORD_CONFIRMED)
            .contains(world.mutation)
        || !world.layout.isFlat()
        || world.syncConfig.policy().isEmpty()
        || !world.syncConfig.isSynchronous()) {
      return;
    }
    var leader = settledLeader();
    var standbys = world.sites.eligible(leader).filter(it -> it.tags().mayLead()).toList();
    if (standbys.size() < 2) {
      return;
    }
    if (dice.hits(0.25)) {
      dieInLargeRecord(leader);
    } else {
      var set = leader.disk.record().flatMap(ClusterRecord::sync);
      standbys.stream()
          .filter(host -> set.filter(it -> it.names(host.id)).isPresent())
          .findFirst()
          .ifPresent(
              it -> revert(it, dice.of(standbys.stream().filter(other -> other != it).toList())));
    }
    world.hosts().stream().filter(it -> !it.on).forEach(it -> it.crash(1)); // ends the outage
    world
        .commits
        .lackedBy(settledLeader())
        .ifPresent(it -> {
          throw new Violation("after a standby was reverted " + it);
        });
  }

  /** The standbys confirm the first part of a record, which must not be required of a successor. */
  private void dieInLargeRecord(ElectionHost leader) {
    leader.hasIdleClients = true;
    leader.postgres.tail.beginLargeRecord();
    pass(REMEMBERED_AFTER_US);
    leader.hasIdleClients = false;
    lose(leader);
    awaitPrimary("there is no primary after a record was cut");
  }

  private void revert(ElectionHost standby, ElectionHost other) {
    var snapshot = Snapshot.of(standby);
    if (dice.hits(0.3)) {
      switchOver(other); // the snapshot is then of an earlier term and timeline
    }
    var leader = settledLeader();
    if (leader == standby) {
      return;
    }
    var holder = Optional.of(other).filter(it -> it != leader && dice.hits(0.4));
    world.hosts().forEach(it -> it.stalled = it != standby && !holder.equals(Optional.of(it)));
    pass(STREAMED_AFTER_US);
    leader.postgres.write(100);
    // No voter can know of later commits, which the promise therefore excludes.
    leader.hasIdleClients = true;
    pass(STREAMED_AFTER_US + REMEMBERED_AFTER_US);

    world.faults.note(standby, "is reverted to a snapshot");
    snapshot.restore(dice.between(5_000, 500_000));
    standby.stalled = true;
    leader.hasIdleClients = false;
    pass(dice.between(0, 600_000) + (holder.isPresent() ? STREAMED_AFTER_US : 0));
    lose(leader);
    world.hosts().forEach(it -> it.stalled = false);

    if (holder.isPresent() && requiresStandbys()) {
      awaitPrimary("there is no primary, although a standby has the reverted commits");
      world.marks.reached(Mark.FAILED_OVER_AFTER_A_REVERT);
      return;
    }
    pass(ELECTIONS_US);
    if (recovery.leader().isEmpty() && requiresStandbys()) {
      world.marks.reached(Mark.FAILOVER_HELD_AFTER_A_REVERT);
      if (dice.hits(0.4)) {
        force(standby);
      }
    }
  }

  private boolean requiresStandbys() {
    return world.referee.adoptable().values().stream()
        .allMatch(it -> it.sync().filter(set -> set.copies() > 1).isPresent());
  }

  private void switchOver(ElectionHost successor) {
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.SWITCHOVER, Optional.empty(), Optional.of(successor.id));
    recovery.leader().orElseThrow().agent.supervisor().switchOver(request, _ -> {});
  }

  /** The voters still remember the lost commits in the failovers of later drills. */
  private void force(ElectionHost candidate) {
    world.slots.failoverForced();
    world.faults.note(candidate, "an operator forces a failover");
    candidate.agent.force("manual failover", true);
    awaitPrimary("a forced failover waits for the reverted commits");
  }

  private void lose(ElectionHost leader) {
    world.faults.note(leader, "loses power, and stays down");
    leader.crash(2 * WITHIN_US);
  }

  private ElectionHost settledLeader() {
    recovery.awaitHealthy("a step of the snapshot drill");
    pass(SyncRecovery.AFTERMATH_US);
    recovery.awaitHealthy("a step of the snapshot drill");
    return recovery.leader().orElseThrow();
  }

  private void awaitPrimary(String failure) {
    recovery
        .await(
            WITHIN_US,
            () ->
                Optional.of(failure)
                    .filter(_ ->
                        recovery.leader().filter(it -> it.postgres.isManagedPrimary()).isEmpty()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
  }

  private void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }
}
