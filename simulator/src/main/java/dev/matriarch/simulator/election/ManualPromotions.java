package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Postgres;
import java.util.List;

/**
 * Occasionally promotes a standby behind the agent's back, or runs it as a primary on the same
 * timeline. Its own commits have no guarantee, but those of the cluster must survive. Its WAL is
 * not archived, because a standby that looks for the latest timeline in the archive would follow
 * it.
 */
final class ManualPromotions {
  private static final long EVERY_US = 6_000_000;

  /** More WAL than a run writes in a short time. */
  static final long MISSED_BYTES = 100_000;

  private final ElectionWorld world;

  ManualPromotions(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.surroundings.handPromotions()) {
      if (world.mutation != Mutation.FIRST_TIMELINE_EXEMPT) {
        world.repeatDuringFaults(EVERY_US, this::promoteOne);
      }
      if (world.mutation != Mutation.HAND_PROMOTED_DATA_COUNT) {
        world.repeatDuringFaults(EVERY_US, this::runOne);
        world.repeatDuringFaults(EVERY_US / 30, this::runOneBeforeFirstFailover);
      }
    }
  }

  private void promoteOne() {
    var host = world.dice.of(world.hosts());
    if (mayPromote(host)) {
      world.marks.reached(Mark.PROMOTED_BY_HAND);
      host.note(() -> "*** somebody promotes PostgreSQL by hand");
      host.postgres.promoteByHand();
    }
  }

  /** Faults soon end timeline 1, which comes from no promotion. */
  private void runOneBeforeFirstFailover() {
    if (world.referee.newestChosen().filter(this::isEstablished).isPresent()
        && world.hosts().stream()
            .allMatch(it -> it.postgres.timeline() <= 1 && !it.postgres.foreign)) {
      runOne();
    }
  }

  private boolean isEstablished(ClusterRecord record) {
    return !world.setup.synchronous() || record.sync().filter(it -> it.copies() > 1).isPresent();
  }

  /** The operator stops the agent first, and starts it again afterward. */
  private void runOne() {
    var host = world.dice.of(world.hosts());
    if (mayRun(host)) {
      world.marks.reached(Mark.RUN_BY_HAND);
      host.note(() -> "*** an operator runs PostgreSQL as a primary without standby.signal");
      host.restartAgent(world.dice.between(1_000, 1_000_000));
      host.postgres.died();
      host.postgres.runByHand(
          world.dice.of(List.of(10L, 1_000L, MISSED_BYTES)), world.dice.hits(0.7));
    }
  }

  /** Not on a timeline that it has led, nor on one from before the cluster's first leader. */
  private boolean mayRun(ElectionHost host) {
    var timeline = host.postgres.timeline();
    return host.postgres.phase == Postgres.Phase.STANDBY
        && !host.postgres.foreign
        && host.agent.isUp()
        && host.agent.state.role() instanceof ElectionRole.Idle
        && host.disk.record().filter(it -> isLedByAnother(host, timeline, it)).isPresent()
        && world.remedies.mayLoseData(host);
  }

  private static boolean isLedByAnother(ElectionHost host, int timeline, ClusterRecord record) {
    return record.systemIdentifier().equals(host.postgres.wal.map(Wal::systemIdentifier))
        && record.history().stream()
            .anyMatch(it -> it.timeline() == timeline && !it.leader().equals(host.id));
  }

  /** Not to a timeline that the record gave it: that looks like the agent's own promotion. */
  private boolean mayPromote(ElectionHost host) {
    return host.postgres.phase == Postgres.Phase.STANDBY
        && !host.postgres.stopping
        && host.postgres.hasReplayed()
        && host.agent.isUp()
        && host.agent.state.role() instanceof ElectionRole.Idle
        && !TimelineOwnership.isAssigned(
            host.id,
            host.postgres.wal.orElseThrow().systemIdentifier(),
            host.postgres.timeline() + 1,
            host.postgres.promotedTo,
            host.disk.record())
        && world.remedies.mayLoseData(host);
  }
}
