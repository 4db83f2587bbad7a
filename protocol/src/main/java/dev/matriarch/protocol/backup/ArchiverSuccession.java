package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;

/**
 * The timing with which archiving passes from one primary to the next, so that the archive has the
 * last commit of the first within ten seconds of the promotion.
 */
public final class ArchiverSuccession {
  /** A primary that is still stopping so long after its successor's promotion stops archiving. */
  public static final Duration YIELD_AFTER = Duration.ofSeconds(3);

  /** Not at once: the padding would delay the commits that have waited for the promotion. */
  public static final Duration SWITCH_AFTER = Duration.ofSeconds(5);

  /** The previous primary has yielded by then, or is hanging. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(6);

  private ArchiverSuccession() {}

  /**
   * Whether a new primary leaves the inherited segments alone. Its predecessor steps down before
   * its archiver exits, and two commands that archive the same file at once can damage it.
   */
  public static boolean awaitsPredecessor(
      Collection<MemberStatus> members, Duration sincePromotion) {
    return sincePromotion.compareTo(WAIT_MAX) < 0
        && members.stream()
            .anyMatch(it -> it.state() == PgState.STOPPING && !it.role().isStandby());
  }

  /**
   * The end of the timeline's first segment; empty without a previous timeline. A recovery reads
   * the last commits before the promotion only from that segment, so a new primary switches to the
   * next one unless it has got there.
   */
  public static Optional<Lsn> endOfFirstSegment(TimelineHistory history, long segmentBytes) {
    if (history.ancestors().isEmpty()) {
      return Optional.empty();
    }
    var fork = history.ancestors().getLast().forkLsn().bytes();
    return Optional.of(new Lsn((fork / segmentBytes + 1) * segmentBytes));
  }
}
