package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The WAL that a standby may take from the backup repository: whole segments of the leader's
 * history, which the leader has removed. The leader has therefore archived them, and nothing that
 * streaming could supply waits for the repository.
 *
 * @param timeline the leader's; the range is void under another one
 * @param ends for each timeline, the position that no segment may extend beyond
 */
public record ArchivedRange(int timeline, SortedMap<Integer, Lsn> ends) {
  /** Keeps the command within PostgreSQL's length limit. The next range continues from there. */
  private static final int TIMELINES_MAX = 5;

  /** The range that bridges the gap to a leader with this history. */
  public static ArchivedRange of(
      WalGap gap, int timeline, TimelineHistory history, long segmentBytes) {
    var forks = new TreeMap<>(Map.of(timeline, gap.to()));
    history.ancestors().forEach(it -> forks.put(it.timeline(), it.forkLsn()));
    var ends = new TreeMap<Integer, Lsn>();
    var reached = gap.from().bytes();
    for (var number : forks.keySet()) {
      // After a restore, a timeline can begin before its parent did.
      var left = Collections.min(forks.tailMap(number).values());
      // The segment with a fork is read from the later timeline.
      var end = left.bytes() / segmentBytes * segmentBytes;
      if (end > reached && ends.size() < TIMELINES_MAX) {
        ends.put(number, new Lsn(end));
        reached = end;
      }
    }
    return new ArchivedRange(timeline, ends);
  }

  public boolean isReplayedAt(Lsn replayed) {
    return ends.values().stream().allMatch(it -> it.compareTo(replayed) <= 0);
  }
}
