package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;

/**
 * Operators pause the cluster now and then, and resume it. While it is paused the primary may run
 * without a lease, and whatever else happens nobody may become one beside it.
 */
final class Pauses {
  private static final long EVERY_US = 5_000_000;
  private static final long ASKED_EVERY_US = 300_000;

  /** He looks closer then. */
  private static final int IN_VAIN_MAX = 15;

  private final ElectionWorld world;
  private int askedInVain;

  Pauses(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.surroundings.pauses()) {
      next();
    }
  }

  private void next() {
    world.time.after(
        world.dice.exponential(EVERY_US),
        () -> {
          if (world.hostile) {
            turn(world.faults.leaderOrAnybody());
            next();
          }
        });
  }

  void turn(ElectionHost host) {
    if (host.agent.isUp()) {
      var pause = !isKnownTo(host);
      host.agent.ask(world.change(pause, world.setup.ttlMs()));
      world.marks.reached(pause ? Mark.PAUSED : Mark.RESUMED);
      host.note(() -> "*** an operator " + (pause ? "pauses" : "resumes"));
    }
  }

  boolean isKnownTo(ElectionHost host) {
    return host.disk.record().filter(ClusterRecord::isPaused).isPresent();
  }

  /**
   * Whether another PostgreSQL may run as primary without a lease: an operator looks, before he
   * makes {@code host} lead.
   */
  boolean mayHavePrimary(ElectionHost host) {
    return world.hosts().stream()
        .anyMatch(it -> it != host && it.postgres.primaryOn().isPresent() && isKnownTo(it));
  }

  /** From now on he resumes whatever is paused, and asks again until it is done. */
  void end() {
    var leader = world.hosts().stream().filter(it -> it.lease().isPresent()).findFirst();
    if (world.hosts().stream().anyMatch(Pauses::isPause)) {
      leader.orElseGet(world.faults::anybody).agent.ask(world.change(false, world.setup.ttlMs()));
      if (leader.isEmpty() && ++askedInVain == IN_VAIN_MAX) {
        world.hosts().forEach(this::stopByHand);
      }
    }
    world.time.after(ASKED_EVERY_US, this::end);
  }

  /** A primary that cannot lead any more is in the way of all others. */
  private void stopByHand(ElectionHost host) {
    if (host.postgres.phase == Postgres.Phase.PRIMARY) {
      host.note(() -> "*** an operator stops PostgreSQL, which leads nobody");
      host.postgres.stop(true);
    }
  }

  /** Also where the cluster is about to be made. */
  private static boolean isPause(ElectionHost host) {
    return host.disk.record().filter(it -> ClusterRecord.isPause(it.config())).isPresent();
  }
}
