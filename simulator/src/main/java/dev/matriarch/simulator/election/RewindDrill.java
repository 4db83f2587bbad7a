package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.RebuildWait;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A former leader returns after a failover while the other standbys are still behind. The new
 * leader is lost for good around the time of the rewind, which destroys the former leader's data.
 * The others must fail over with every commit. If the leader stays, commits must resume.
 */
final class RewindDrill {
  private static final long WITHIN_US = 15_000_000;
  private static final long LOOK_EVERY_US = 2_000;
  private static final long WRITES_US = 200_000;
  private static final long REWIND_MAX_US = 700_000;

  /** Shorter than the scaled {@code synchronous_catchup_timeout}, at which the rewind may begin. */
  private static final long BACKLOG_US = 2_500_000;

  private static final Set<Mutation> MUTATIONS =
      Set.of(
          Mutation.NONE, Mutation.REWOUND_WHILE_COUNTED_ON, Mutation.REWOUND_WITHOUT_KEEPING_WAL);

  /** What keeps the other standbys behind. Only the slow ones catch up by themselves. */
  private enum Others {
    SLOW,
    STALLED,
    /** One is dead, and the rest are stalled. */
    DEAD
  }

  private final ElectionWorld world;
  private final Recovery recovery;
  private final Dice dice;

  RewindDrill(ElectionWorld world) {
    this.world = world;
    recovery = new Recovery(world);
    dice = world.dice.stream("rewind drill");
  }

  void run() {
    if (!MUTATIONS.contains(world.mutation)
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
    var others = dice.of(List.of(Others.values()));
    failOver(former, standbys.stream().filter(it -> it != fast).toList(), others);
    var leader = primary().orElseThrow();
    var behind = standbys.stream().filter(it -> it != leader).toList();

    // Waiting for slow standbys must be enough by itself.
    former.postgres.kept.hasRoom = others != Others.SLOW || dice.hits(0.3);
    former.crash(1); // ends the outage
    if (others == Others.DEAD) {
      await("the former leader does not return", () -> node(former).isPresent());
      behind.getFirst().crash(4 * WITHIN_US);
    }
    var isEarly = dice.hits(0.3);
    await(
        "the former leader does not rejoin",
        () ->
            isRebuilding(former)
                || (isEarly && isWaiting(former))
                || primary().filter(it -> Recovery.follows(former, it)).isPresent());
    var rejoins = isRebuilding(former) || isWaiting(former);
    if (dice.hits(0.5)) {
      pass(dice.between(0, REWIND_MAX_US));
    }
    if (others != Others.SLOW
        && sufficesAsStandby(former)
        && dice.hits(0.3)
        && !mayWaitFor(behind)) {
      var before = world.commits.count();
      await("commits do not resume after a rewind", () -> world.commits.count() > before);
    }
    standbys.forEach(it -> it.stalled = false);
    behind.stream().filter(it -> !it.on).forEach(it -> it.crash(1));
    if (rejoins && (others == Others.SLOW || !mayCommitAlone())) {
      loseLeader(isRebuilding(former));
    }
    recovery.awaitHealthy("the return of the lost leaders");
  }

  private void failOver(ElectionHost leader, List<ElectionHost> slow, Others others) {
    if (others == Others.SLOW) {
      slow.forEach(it -> it.postgres.tail.delayReplay(BACKLOG_US));
    }
    pass(WRITES_US);
    slow.forEach(it -> it.stalled = true);
    pass(WRITES_US);
    leader.postgres.write(100);
    world.faults.note(leader, "loses power while standbys are behind: " + others);
    leader.crash(2 * WITHIN_US);
    slow.forEach(it -> it.stalled = others != Others.SLOW);
    await("there is no primary without the dead leader", () -> primary().isPresent());
  }

  private boolean sufficesAsStandby(ElectionHost host) {
    return world.syncConfig.policy().orElseThrow().nodeCount() == 1
        && host.tags().syncPriority() > 0;
  }

  /** In priority mode, commits wait for a chosen standby as long as it answers. */
  private boolean mayWaitFor(List<ElectionHost> behind) {
    return world.syncConfig.policy().orElseThrow().mode() == SyncMode.PRIORITY
        && behind.stream().anyMatch(it -> it.on);
  }

  /** Outside strict mode, a leader gives up standbys that do not catch up. */
  private boolean mayCommitAlone() {
    return world.referee.adoptable().values().stream()
        .anyMatch(it -> it.sync().filter(set -> set.copies() > 1).isEmpty());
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
