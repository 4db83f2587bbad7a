package dev.matriarch.simulator.election;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;

/**
 * Occasionally pauses and resumes the cluster. During a pause the primary may run without a lease,
 * and no fault may lead to a second primary.
 */
final class Pauses {
  private static final long EVERY_US = 5_000_000;
  private static final double STOP_PROBABILITY = 0.2;
  private static final long ASKED_EVERY_US = 300_000;

  /** After this many requests to resume without a leader, the operator stops the primaries. */
  private static final int FAILED_RESUMES_MAX = 15;

  private final ElectionWorld world;
  private int failedResumes;

  /** While this is set, a procedure may need its pause, and {@link #end} leaves it alone. */
  boolean areWanted;

  Pauses(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.surroundings.pauses()) {
      var dice = world.dice.stream("cluster stops");
      world.repeatDuringFaults(
          EVERY_US,
          () -> {
            var host = world.faults.leaderOrRandomHost();
            if (host.lease().isPresent() && dice.hits(STOP_PROBABILITY)) {
              stopCluster(host);
            } else {
              toggle(host);
            }
          });
    }
  }

  /** As {@code matriarch stop-cluster} does. The next resume starts the cluster. */
  void stopCluster(ElectionHost leader) {
    var pause = world.change(true, world.setup.ttlMs());
    var config = Mode.STOPPED.storedIn(pause.config(), leader.id.value());
    leader.agent.ask(new RecordChange.Configure(config, pause.ttlMs()));
    leader.note(() -> "*** an operator stops the cluster");
  }

  void toggle(ElectionHost host) {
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
   * Whether another host may be running a primary without a lease. An operator checks this before
   * forcing a failover to {@code host}.
   */
  boolean mayHavePrimary(ElectionHost host) {
    return world.hosts().stream()
        .anyMatch(it -> it != host && it.postgres.primaryOn().isPresent() && isKnownTo(it));
  }

  /**
   * From now on the operator resumes the cluster whenever it is paused, and retries until that
   * works.
   */
  void end() {
    var leader = world.hosts().stream().filter(it -> it.lease().isPresent()).findFirst();
    // A removed member never hears of the resume.
    if (!areWanted
        && world.hosts().stream().anyMatch(it -> isPause(it) && !world.referee.isRemoved(it))) {
      leader
          .orElseGet(world.faults::randomHost)
          .agent
          .ask(world.change(false, world.setup.ttlMs()));
      if (leader.isEmpty() && ++failedResumes == FAILED_RESUMES_MAX) {
        world.hosts().forEach(this::stopByHand);
      }
    }
    world.time.after(ASKED_EVERY_US, this::end);
  }

  /** A primary that cannot be re-elected blocks all other candidates. */
  private void stopByHand(ElectionHost host) {
    if (host.postgres.phase == Postgres.Phase.PRIMARY) {
      host.note(() -> "*** an operator stops PostgreSQL, which leads nobody");
      host.postgres.stop(true);
    }
  }

  /** Includes a pause that is configured before the bootstrap. */
  private static boolean isPause(ElectionHost host) {
    return host.disk.record().filter(it -> Mode.of(it.config()).isPaused()).isPresent();
  }
}
