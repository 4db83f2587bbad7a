package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Identifies a primary's data, and the WAL segments that lead to it.
 *
 * @param history of {@code timeline}
 */
public record Lineage(
    String systemIdentifier, int major, int timeline, TimelineHistory history, long segmentBytes) {

  /** For the names of segments only; it matches no database of a repository. */
  public static Lineage ofWal(int timeline, TimelineHistory history, long segmentBytes) {
    return new Lineage("", 0, timeline, history, segmentBytes);
  }

  /**
   * The name of the segment that a recovery to this timeline reads at that number. The segment in
   * which a timeline begins is read from the new timeline.
   */
  public String segment(long number) {
    var owner = history.ancestorAt(new Lsn((number + 1) * segmentBytes - 1)).orElse(timeline);
    return WalName.segment(owner, number * segmentBytes, segmentBytes);
  }

  /** Where this history leaves each ancestor, if that is in this segment or later. */
  public SortedMap<Integer, Lsn> forksFrom(String segment) {
    var forks = new TreeMap<Integer, Lsn>();
    var end = Long.MAX_VALUE;
    for (var ancestor : history.ancestors().reversed()) {
      // A restore can begin a timeline before the fork of its parent.
      end = Math.min(end, ancestor.forkLsn().bytes());
      if (end / segmentBytes >= number(segment)) {
        forks.put(ancestor.timeline(), new Lsn(end));
      }
    }
    return forks;
  }

  public long number(String segment) {
    return WalName.start(segment, segmentBytes) / segmentBytes;
  }

  public boolean contains(String segment) {
    return segment(number(segment)).equals(segment);
  }

  public boolean matches(Stanza.Database database) {
    return database.systemIdentifier().equals(systemIdentifier)
        && database.major().equals(Integer.toString(major));
  }
}
