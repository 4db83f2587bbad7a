package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import java.util.List;
import java.util.Set;

/**
 * Slow agents, agent restarts and short partitions, one at a time and each shorter than its
 * timeout. The invariant: the leader does not change, and its PostgreSQL keeps running.
 */
final class Disturbances {
  private static final int COUNT = 4;

  /** Less than {@code primary_race_backoff}. */
  private static final long AGENT_AWAY_MAX_US = 8_000_000;

  /** Less than {@code suspicion}, counted from the last heartbeat. */
  private static final long HOST_AWAY_MAX_US = 1_500_000;

  /** Less than the lease. */
  private static final long OUTAGE_MAX_US = 10_000_000;

  /** TCP connections do not all come back at the same moment. */
  private static final long RECONNECT_MAX_US = 1_000_000;

  /** Until the next heartbeat has been answered. */
  private static final long HEARTBEAT_US = 500_000;

  private static final long CALM_US = 3_000_000;

  private final ElectionWorld world;
  private final Dice dice;

  Disturbances(ElectionWorld world) {
    this.world = world;
    dice = world.dice.stream("disturbances");
  }

  void run() {
    world.injectsFaults = false;
    world.hosts().forEach(ElectionHost::start);
    var recovery = new Recovery(world);
    recovery.awaitHealthy("the start");
    passes(CALM_US);
    var leader = recovery.leader().orElseThrow();
    var run = leader.postgres.run();
    for (var i = 0; i < COUNT; i++) {
      passes(disturb(leader) + HEARTBEAT_US);
      Violation.require(
          world.clients.canReach(leader),
          () ->
              "the virtual IP returns to %s later than the disturbance ends".formatted(leader.id));
      passes(CALM_US - HEARTBEAT_US);
      Violation.require(
          leader.lease().isPresent() && leader.postgres.run() == run,
          () -> "the primary on %s was stopped although nothing had failed".formatted(leader.id));
      world.marks.reached(Mark.DISTURBANCE_SURVIVED);
    }
    recovery.awaitHealthy("the disturbances");
  }

  private void passes(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }

  private enum Kind {
    SLOW_AGENT,
    AGENT_RESTART,
    HOST_AWAY,
    NETWORK_OUTAGE
  }

  /** Returns how long the disturbance lasts. */
  private long disturb(ElectionHost leader) {
    var host = dice.hits(0.8) ? leader : world.faults.randomHost();
    var kind = dice.of(List.of(Kind.values()));
    var forUs =
        dice.between(
            100_000,
            switch (kind) {
              case SLOW_AGENT, AGENT_RESTART -> AGENT_AWAY_MAX_US;
              case HOST_AWAY -> HOST_AWAY_MAX_US;
              case NETWORK_OUTAGE -> OUTAGE_MAX_US;
            });
    world.faults.note(host, "%s for %d us".formatted(kind, forUs));
    switch (kind) {
      case SLOW_AGENT -> host.agent.pause(forUs);
      case AGENT_RESTART -> host.restartAgent(forUs);
      case HOST_AWAY ->
          world.members().stream()
              .filter(it -> !it.equals(host.id))
              .forEach(it -> cut(host.id, it, forUs));
      case NETWORK_OUTAGE -> {
        for (var one : world.members()) {
          for (var other : world.members().headSet(one)) {
            cut(one, other, forUs + dice.between(0, RECONNECT_MAX_US));
          }
        }
      }
    }
    return forUs + RECONNECT_MAX_US;
  }

  private void cut(NodeId one, NodeId other, long forUs) {
    world.faults.cut(Set.of(new Network.Link(one, other), new Network.Link(other, one)), forUs);
  }
}
