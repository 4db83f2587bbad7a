package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.Locale;

/**
 * Identifies a primary's data, and the WAL segments that lead to it.
 *
 * @param history of {@code timeline}
 */
public record Lineage(
    String systemIdentifier, int major, int timeline, TimelineHistory history, long segmentBytes) {

  /**
   * The name of the segment that a recovery to this timeline reads at that number. The segment in
   * which a timeline begins is read from the new timeline.
   */
  public String segment(long number) {
    var owner = history.ancestorAt(new Lsn((number + 1) * segmentBytes - 1)).orElse(timeline);
    return String.format(Locale.ROOT, "%08X%08X%08X", owner, number / perId(), number % perId());
  }

  public long number(String segment) {
    return Long.parseLong(segment, 8, 16, 16) * perId() + Long.parseLong(segment, 16, 24, 16);
  }

  boolean contains(String segment) {
    return segment(number(segment)).equals(segment);
  }

  boolean matches(Stanza.Database database) {
    return database.systemIdentifier().equals(systemIdentifier)
        && database.major().equals(Integer.toString(major));
  }

  private long perId() {
    return (1L << 32) / segmentBytes;
  }
}
