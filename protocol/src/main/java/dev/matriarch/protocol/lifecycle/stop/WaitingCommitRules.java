package dev.matriarch.protocol.lifecycle.stop;

import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import java.time.Duration;
import java.util.Set;

/**
 * Decides whether a primary may have a fast shutdown while commits wait for standbys. That ends the
 * sessions one by one, so the last ones see the rows of the waiting commits, and a retry succeeds.
 * An immediate shutdown makes no row visible.
 */
public final class WaitingCommitRules {
  /** An immediate shutdown empties unlogged tables, so a short stall must not cause one. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** What to do next. */
  public enum Verdict {
    STOP_AS_PLANNED,
    LOOK_AGAIN,
    STOP_IMMEDIATELY
  }

  private WaitingCommitRules() {}

  /** A switchover is exempt: its successor is promoted with all WAL of the shutdown. */
  public static boolean appliesTo(StopMode mode) {
    return switch (mode) {
      case FAST, FAILING, DRAINING -> true;
      case IMMEDIATE, HAND_OVER_ONCE_WRITTEN, HAND_OVER_ONCE_SENT -> false;
    };
  }

  /**
   * Standbys confirm commits if one of those that waited at first has ended.
   *
   * @param first the commits that were waiting at the first look
   * @param current those that are waiting now
   * @param elapsed since the first look
   */
  public static <C> Verdict judge(StopMode mode, Set<C> first, Set<C> current, Duration elapsed) {
    if (first.isEmpty() || !current.containsAll(first)) {
      return Verdict.STOP_AS_PLANNED;
    }
    // A failover is waiting for a primary that cannot commit.
    return mode == StopMode.FAILING || elapsed.compareTo(PATIENCE) >= 0
        ? Verdict.STOP_IMMEDIATELY
        : Verdict.LOOK_AGAIN;
  }
}
