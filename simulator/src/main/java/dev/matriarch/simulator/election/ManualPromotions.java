package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;

/**
 * Occasionally promotes a standby behind the agent's back. Its own commits have no guarantee, but
 * those of the cluster must survive. Its WAL is not archived, because a standby that looks for the
 * latest timeline in the archive would follow it.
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
      world.repeatDuringFaults(EVERY_US, this::promoteOne);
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
