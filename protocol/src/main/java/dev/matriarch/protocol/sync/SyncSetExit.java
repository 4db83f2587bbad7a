package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a standby may shut down. A standby that every commit needs leaves the synchronous
 * set first; otherwise commits would stall until the leader detects its absence.
 */
public final class SyncSetExit {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private SyncSetExit() {}

  /** Whether the shutdown may proceed. */
  public enum Verdict {
    /** Commits do not need this standby. */
    FREE,
    WAIT,
    /** The standby has waited, and has left the set. */
    OUT,
    /** The wait has timed out. */
    OVERDUE
  }

  /**
   * Decides whether the standby {@code me} may stop now.
   *
   * @param set the synchronous set of its leader, if any
   * @param waitedFor empty if it has not begun to wait
   */
  public static Verdict judge(Optional<SyncSet> set, Incarnation me, Optional<Duration> waitedFor) {
    if (waitedFor.isEmpty()) {
      return set.filter(it -> it.needs(me)).isPresent() ? Verdict.WAIT : Verdict.FREE;
    }
    // Test membership, not need: an intermediate set may already name a replacement that PostgreSQL
    // does not use yet.
    if (set.filter(it -> it.members().contains(me)).isEmpty()) {
      return Verdict.OUT;
    }
    return waitedFor.get().compareTo(TIMEOUT) < 0 ? Verdict.WAIT : Verdict.OVERDUE;
  }
}
