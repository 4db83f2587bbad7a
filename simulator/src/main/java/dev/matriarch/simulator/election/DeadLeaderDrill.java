package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Host;
import java.util.ArrayList;
import java.util.Optional;

/**
 * A healthy synchronous cluster loses its leader at a bad moment, and must fail over without it.
 */
record DeadLeaderDrill(ElectionWorld world, Recovery recovery, Dice dice) {
  private static final long WITHIN_US = 15_000_000;

  void run() {
    if (!world.layout.isFlat()
        || world.syncConfig.policy().isEmpty()
        || !world.syncConfig.isSynchronous()) {
      return;
    }
    recovery.awaitHealthy("the last checks");
    var leader = recovery.leader().orElseThrow();
    var standbys = world.sites.eligible(leader).filter(it -> it.tags().mayLead()).toList();
    if (standbys.size() < 2) {
      return;
    }
    var other = dice.of(standbys);
    var tags = other.fileTags;
    var isForced = world.mutation == Mutation.FORCED_WITHOUT_FETCH || dice.hits(0.25);
    var dying =
        isForced
            ? inPause(leader, other)
            : dice.hits(0.5) ? duringBulkLoad(leader, other) : afterSwitchover(leader);
    world.faults.note(dying, "loses power, and stays down");
    dying.crash(2 * WITHIN_US);
    if (isForced) {
      force(other);
    }
    recovery
        .await(
            WITHIN_US,
            () ->
                Optional.of("there is no primary without the dead leader")
                    .filter(_ ->
                        recovery.leader().filter(it -> it.postgres.isManagedPrimary()).isEmpty()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
    other.fileTags = tags;
    world.commits.areAllOnVoters = false;
    world.pauses.areWanted = false;
    dying.crash(1); // ends the outage
    recovery.awaitHealthy("the return of the dead leader");
    world
        .commits
        .lackedBy(recovery.leader().orElseThrow())
        .ifPresent(it -> {
          throw new Violation("after the loss of a leader " + it);
        });
  }

  /** A standby that must not lead is behind in replay, and all WAL ends inside a record. */
  private ElectionHost duringBulkLoad(ElectionHost leader, ElectionHost slow) {
    slow.tag("nofailover", true);
    pass(SyncRecovery.AFTERMATH_US);
    slow.postgres.tail.delayReplay(2_000_000);
    leader.postgres.tail.beginLargeRecord();
    return leader;
  }

  /** The cluster is paused, and one standby misses the last commits. */
  private ElectionHost inPause(ElectionHost leader, ElectionHost lagging) {
    pass(SyncRecovery.AFTERMATH_US);
    world.pauses.areWanted = true;
    world.pauses.toggle(leader);
    pass(300_000);
    lagging.postgres.faults.receiverHangs = true;
    pass(100_000);
    return leader;
  }

  private void force(ElectionHost lagging) {
    lagging.postgres.faults.receiverHangs = false;
    var _ =
        recovery.await(
            WITHIN_US,
            () ->
                world.hosts().stream()
                    .filter(it -> it.agent.isUp() && seesLeader(it))
                    .findAny()
                    .map(it -> it.id + " still has a leader"));
    world.commits.areAllOnVoters = true;
    world.slots.failoverForced();
    world.faults.note(lagging, "an operator forces a failover");
    lagging
        .agent
        .supervisor()
        .switchOver(
            new SwitchoverRequest(
                SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(lagging.id)),
            _ -> {});
  }

  /** The supervisor, which checks the request, learns of the loss after the election does. */
  private static boolean seesLeader(ElectionHost host) {
    return host.agent.view() instanceof LeaseView.Theirs
        || host.agent.supervisor().node().lease() instanceof LeaseView.Theirs;
  }

  /** No standby has received the whole first segment of the new timeline. */
  private ElectionHost afterSwitchover(ElectionHost leader) {
    pass(SyncRecovery.AFTERMATH_US);
    var segments = new ArrayList<Host>();
    for (var host : world.hosts()) {
      host.postgres.tail.interruptions = 1;
      host.postgres.tail.onUnfinished = segments::add;
    }
    leader
        .agent
        .supervisor()
        .switchOver(
            new SwitchoverRequest(
                SwitchoverRequest.Kind.SWITCHOVER, Optional.empty(), Optional.empty()),
            _ -> {});
    var _ =
        recovery.await(
            3_000_000,
            () -> Optional.of("not yet").filter(_ -> segments.size() < 2 * world.hosts().size()));
    world.hosts().forEach(it -> it.postgres.tail.interruptions = 0);
    return recovery.leader().orElse(leader);
  }

  private void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }
}
