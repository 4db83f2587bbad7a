package dev.matriarch.protocol.record;

/**
 * The timeline on which a standby cluster would be promoted.
 *
 * <p>Its members are on the source's timeline, so an election begins none. It reserves one for the
 * winner instead, which enters the history only with a promotion. The number is well above the
 * source's: if the source's next failover took the same one, {@code pg_rewind} would find nothing
 * to do on different data.
 */
public final class TimelineReservation {
  private static final int GAP = 20;
  private static final int GAP_MIN = 10;

  private TimelineReservation() {}

  /**
   * The timeline for the winner of an election.
   *
   * @param last the timeline of the previous election, which its winner may have used
   * @param walTimeline the timeline of the winner's WAL
   */
  public static int next(int last, int walTimeline) {
    // A demoted cluster stays clear of the number that the promoted one has reserved.
    return Math.max(last + 1, walTimeline + (last > 0 && last == walTimeline ? 2 * GAP : GAP));
  }

  /** Whether the source has come so close that the leader needs a new reservation. */
  public static boolean isUsedUp(ClusterRecord record, int walTimeline) {
    return record.timeline() - walTimeline < GAP_MIN;
  }

  /** Whether the record's timeline is missing in the history, because it was only reserved. */
  public static boolean isOpen(ClusterRecord record) {
    var last = record.history().isEmpty() ? 0 : record.history().getLast().timeline();
    return record.timeline() - last >= GAP_MIN
        && !record.awaitsFirstLeader()
        && !MajorityRecovery.isBegunBy(record);
  }
}
