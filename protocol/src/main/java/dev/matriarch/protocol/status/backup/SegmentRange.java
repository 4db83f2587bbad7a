package dev.matriarch.protocol.status.backup;

import java.util.Collection;

/**
 * The WAL segments from one name to another, both included. The names of one timeline history sort
 * in the order of their WAL.
 */
public record SegmentRange(String first, String last) {
  /** For a gap whose position is not known. */
  public static final SegmentRange ALL = new SegmentRange("0".repeat(24), "F".repeat(24));

  public static SegmentRange of(String segment) {
    return new SegmentRange(segment, segment);
  }

  /** A range whose end is not known. */
  public static SegmentRange from(String first) {
    return new SegmentRange(first, ALL.last);
  }

  public boolean hasEnd() {
    return !last.equals(ALL.last);
  }

  public boolean contains(String name) {
    return first.compareTo(name) <= 0 && name.compareTo(last) <= 0;
  }

  public boolean overlaps(SegmentRange other) {
    return contains(other.first) || other.contains(first);
  }

  public static boolean anyContains(Collection<SegmentRange> ranges, String name) {
    return ranges.stream().anyMatch(it -> it.contains(name));
  }

  public String text() {
    return first.equals(last) ? first : first + " to " + last;
  }
}
