package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.RebuildWait;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A former leader returns after a failover while the other standbys are still behind. The new
 * leader is lost for good as the rewind begins, which destroys the former leader's data. The others
 * must fail over with every commit.
 */
final class RewindDrill {
  private static final long WITHIN_US = 15_000_000;
  private static final long LOOK_EVERY_US = 2_000;
  private static final long WRITES_US = 200_000;

  /** Shorter than the scaled {@code synchronous_catchup_timeout}, at which the rewind may begin. */
  private static final long BACKLOG_US = 2_500_000;

  private final ElectionWorld world;
  private final Recovery recovery;
  private final Dice dice;

  RewindDrill(ElectionWorld world) {
    this.world = world;
    recovery = new Recovery(world);
    dice = world.dice.stream("rewind drill");
  }

  void run() {
    if ((world.mutation != Mutation.NONE && world.mutation != Mutation.REWOUND_WHILE_COUNTED_ON)
        || !world.layout.isFlat()
        || world.syncConfig.policy().isEmpty()
        || !world.syncConfig.isSynchronous()) {
      return;
    }
    pass(SyncRecovery.AFTERMATH_US);
    recovery.awaitHealthy("the last checks");
    var former = recovery.leader().orElseThrow();
    var standbys = world.sites.eligible(former).filter(it -> it.tags().mayLead()).toList();
    if (standbys.size() < 2) {
      return;
    }
    var fast = dice.of(standbys);
    failOver(former, standbys.stream().filter(it -> it != fast).toList());

    former.crash(1); // ends the outage
    var isEarly = dice.hits(0.3);
    await(
        "the former leader does not rejoin",
        () ->
            isRebuilding(former)
                || (isEarly && isWaiting(former))
                || primary().filter(it -> Recovery.follows(former, it)).isPresent());
    if (isRebuilding(former) || isWaiting(former)) {
      loseLeader(isRebuilding(former));
    }
    recovery.awaitHealthy("the return of the lost leaders");
  }

  private void failOver(ElectionHost leader, List<ElectionHost> slow) {
    slow.forEach(it -> it.postgres.tail.delayReplay(BACKLOG_US));
    pass(WRITES_US);
    slow.forEach(it -> it.stalled = true);
    pass(WRITES_US);
    leader.postgres.write(100);
    world.faults.note(leader, "loses power while standbys are behind");
    leader.crash(2 * WITHIN_US);
    slow.forEach(it -> it.stalled = false);
    await("there is no primary without the dead leader", () -> primary().isPresent());
  }

  private void loseLeader(boolean duringRewind) {
    var leader = recovery.leader().orElseThrow();
    world.marks.reached(
        duringRewind ? Mark.LEADER_LOST_DURING_A_REWIND : Mark.LEADER_LOST_BEFORE_A_REWIND);
    world.faults.note(leader, "is lost while the former leader rejoins");
    world.rewindsDestroyData = true;
    leader.crash(2 * WITHIN_US);
    await("there is no primary after the loss of one host", () -> primary().isPresent());
    world
        .commits
        .lackedBy(primary().orElseThrow())
        .ifPresent(it -> {
          throw new Violation("after the loss of a leader during a rewind " + it);
        });
    world.rewindsDestroyData = false;
    leader.crash(1);
  }

  private Optional<ElectionHost> primary() {
    return recovery.leader().filter(it -> it.postgres.isManagedPrimary());
  }

  private static boolean isRebuilding(ElectionHost host) {
    return node(host).filter(it -> it.work().rebuildsData()).isPresent();
  }

  private static boolean isWaiting(ElectionHost host) {
    return node(host).flatMap(it -> it.cures().rebuild()).flatMap(RebuildWait::reason).isPresent();
  }

  private static Optional<NodeState> node(ElectionHost host) {
    return host.agent.isUp() ? Optional.of(host.agent.supervisor().node()) : Optional.empty();
  }

  /** Looks more often than {@link Recovery#await}, because a rewind can be brief. */
  private void await(String failure, BooleanSupplier condition) {
    var boundUs = world.time.nowUs() + WITHIN_US;
    while (!condition.getAsBoolean()) {
      if (world.time.nowUs() >= boundUs) {
        throw new LivenessFailure(failure);
      }
      pass(LOOK_EVERY_US);
    }
  }

  private void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }
}
