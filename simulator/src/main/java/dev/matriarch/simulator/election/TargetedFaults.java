package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Injects faults at the worst moments: it watches every step, and reacts to promises, proposals and
 * wins.
 */
final class TargetedFaults {
  private final ElectionWorld world;
  private final Faults faults;
  private final Dice dice;
  private final double probability;

  TargetedFaults(ElectionWorld world, Faults faults) {
    this.world = world;
    this.faults = faults;
    dice = world.dice.stream("targeted faults");
    var drawn = dice.of(0, 0.1, 0.4);
    // With a mutation these faults are always on, because its effect is rare enough even then.
    var usual = world.mutation == Mutation.NONE || drawn > 0 ? drawn : 0.1;
    probability = needsALostStore() ? 0.8 : usual;
  }

  /** Whether only the loss of a voter state file right after a promise exposes the mutation. */
  private boolean needsALostStore() {
    return world.mutation == Mutation.LOST_STORE_KEEPS_ITS_DATA;
  }

  void observed(ElectionHost host, ElectionState before, ElectionStep step) {
    if (!world.injectsFaults) {
      return;
    }
    var was = before.role();
    if (was instanceof ElectionRole.Leading then
        && step.state().role() instanceof ElectionRole.Leading now
        && !then.chosen().record().sync().equals(now.chosen().record().sync())
        && dice.hits(probability / 2)) {
      faults.soon(dice.between(1, 20_000), () -> faults.hangAndCutOff(host));
    }
    if (was instanceof ElectionRole.Leading
        && isPaused(before)
        && !isPaused(step.state())
        && dice.hits(world.mutation == Mutation.RESUMED_UNGUARDED ? 1 : probability)) {
      faults.soon(1, () -> faults.hangAndCutOff(host));
    }
    switch (step.state().role()) {
      case ElectionRole.Leading now
          when was instanceof ElectionRole.Accepting
              && dice.hits(
                  world.mutation == Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING
                      ? 0.5
                      : probability / 8) -> {
        // The winner steps down before its promotion, in favor of the previous leader.
        var history = now.chosen().record().history();
        var predecessor =
            history.stream()
                .map(HistoryEntry::leader)
                .filter(it -> !it.equals(host.id))
                .reduce((_, last) -> last);
        faults.soon(1, () -> faults.stepDown(host, predecessor));
      }
      case ElectionRole.Leading _
          when was instanceof ElectionRole.Accepting && dice.hits(probability) ->
          faults.soon(1, () -> faults.hangAndCutOff(host));
      case ElectionRole.Leading now
          when was instanceof ElectionRole.Leading then
              && now.proposal().isPresent()
              && then.proposal().isEmpty()
              && dice.hits(probability) ->
          votersChange(host, then.chosen().record(), now.proposal().get().value().record());
      case ElectionRole.Preparing _
          when !(was instanceof ElectionRole.Preparing) && dice.hits(probability / 2) ->
          faults.soon(3_000, () -> host.agent.pause(dice.between(5_000, 400_000)));
      case ElectionRole.Accepting now
          when was instanceof ElectionRole.Preparing && dice.hits(probability) ->
          oldLeaderReturns(host, before, now.proposal().value().version().ballot());
      default -> {}
    }
    if (before.voter().fenced() && !step.state().voter().fenced() && dice.hits(probability / 2)) {
      faults.note(host, "crashes before the end of its fence is saved");
      host.diskFails = true;
      var us = dice.between(1_000, 300_000);
      faults.soon(us, () -> host.restartAgent(dice.between(500, 5_000)));
      world.time.after(us, () -> host.diskFails = false);
    }
    var promised = step.state().voter().promised();
    if (!before.voter().promised().equals(promised)) {
      if (dice.hits(probability / 2)) {
        faults.note(host, "crashes once it has promised");
        faults.soon(1, () -> host.restartAgent(dice.between(500, 5_000)));
      }
    }
  }

  private static boolean isPaused(ElectionState state) {
    return state.voter().record().filter(ClusterRecord::isPaused).isPresent();
  }

  /** May isolate a primary while its processes use different synchronous settings. */
  void settingChanges(ElectionHost host) {
    if (world.injectsFaults && dice.hits(probability / 2)) {
      faults.soon(dice.between(1, 40_000), () -> faults.hangAndCutOff(host));
    }
  }

  /**
   * Tests the joint consensus. A voter's store ID is replaced while the other voters are
   * partitioned away. Then its old state file returns, and it joins their side.
   */
  private void votersChange(ElectionHost leader, ClusterRecord before, ClusterRecord after) {
    var changed =
        world.hosts().stream()
            .filter(it -> it != leader && it.lostDisk.isPresent())
            .filter(it -> exchanges(before, after, it.id))
            .findFirst();
    if (changed.isEmpty()) {
      return;
    }
    var host = changed.get();
    faults.note(leader, "only " + host.id + " hears of its new vote");
    var apart = between(List.of(leader.id, host.id), others(leader, host));
    faults.cut(apart, 6_000_000);
    faults.soon(
        dice.between(4_000_000, 4_600_000),
        () -> {
          if (faults.losses.findStore(host, dice.between(10_000, 100_000))) {
            world.network.heal(apart);
            faults.cut(between(Set.of(leader.id), others(leader)), 2_000_000);
          }
        });
  }

  private static boolean exchanges(ClusterRecord before, ClusterRecord after, NodeId node) {
    var store = after.voters().stores().get(node);
    return store != null && !store.equals(before.voters().stores().get(node));
  }

  /**
   * Briefly partitions a fenced voter together with the old leader, sometimes after it has lost the
   * state file with its promise. It must not confirm that leader's commits.
   */
  private void oldLeaderReturns(ElectionHost winner, ElectionState before, Ballot ballot) {
    var elected = before.voter().record().flatMap(ClusterRecord::elected).map(world::host);
    var promised =
        world.hosts().stream()
            .filter(it -> it != winner && it.disk.promised().equals(ballot) && it.disk.fenced())
            .toList();
    if (elected.isEmpty() || elected.get() == winner || elected.get().lease().isEmpty()) {
      outcomeIsLate(winner);
      return;
    }
    if (promised.isEmpty() || promised.contains(elected.get())) {
      return;
    }
    var leader = elected.get();
    var host = dice.of(promised);
    var withStore = dice.hits(0.5) && !needsALostStore();
    var forUs = dice.between(150_000, 450_000);
    faults.note(host, "hears only " + leader.id + " again once it has promised");
    world.network.heal(between(Set.of(host.id), Set.of(leader.id)));
    faults.cut(between(List.of(leader.id, host.id), others(leader, host)), forUs);
    faults.soon(
        1,
        () -> {
          if (!withStore) {
            faults.losses.exchangeStore(host);
          }
          leader.agent.wake();
        });
  }

  /**
   * The winner's record is stored, but the replies are lost for a while, and a node that has not
   * received the record may campaign meanwhile.
   */
  private void outcomeIsLate(ElectionHost host) {
    var others = List.copyOf(others(host));
    var forUs = dice.between(150_000, 450_000);
    others.forEach(it -> faults.mute(world.host(it), ElectionMessage.Accepted.class, forUs));
    faults.cut(Set.of(new Network.Link(host.id, dice.of(others))), 2 * forUs);
  }

  private Set<NodeId> others(ElectionHost... hosts) {
    var others = new HashSet<>(world.members());
    for (var host : hosts) {
      others.remove(host.id);
    }
    return others;
  }

  private static Set<Network.Link> between(Collection<NodeId> ones, Collection<NodeId> others) {
    var links = new HashSet<Network.Link>();
    for (var one : ones) {
      for (var other : others) {
        links.add(new Network.Link(one, other));
        links.add(new Network.Link(other, one));
      }
    }
    return links;
  }
}
