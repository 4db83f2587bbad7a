package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;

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
