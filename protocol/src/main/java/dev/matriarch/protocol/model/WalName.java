package dev.matriarch.protocol.model;

import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The names of the files in {@code pg_wal}. A segment's name has three groups of eight digits: the
 * timeline, the upper 32 bits of its LSN, and its number within that range.
 */
public final class WalName {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");
  private static final Pattern HISTORY = Pattern.compile("[0-9A-F]{8}\\.history");

  private WalName() {}

  public static boolean isSegment(String name) {
    return SEGMENT.matcher(name).matches();
  }

  public static boolean isHistory(String name) {
    return HISTORY.matcher(name).matches();
  }

  /** Whether it is the unfinished last segment of a timeline, as a promotion leaves it. */
  public static boolean isPartial(String name) {
    return name.endsWith(".partial");
  }

  /** The segment that contains the byte {@code lsn}. */
  public static String segment(int timeline, long lsn, long segmentBytes) {
    return HEX.toHexDigits(timeline)
        + HEX.toHexDigits((int) (lsn >>> Integer.SIZE))
        + HEX.toHexDigits((int) ((lsn & 0xFFFF_FFFFL) / segmentBytes));
  }

  public static String history(int timeline) {
    return HEX.toHexDigits(timeline) + ".history";
  }

  /** The timeline of a segment or a history file. */
  public static int timeline(String name) {
    return Integer.parseUnsignedInt(name, 0, 8, 16);
  }

  /** The LSN of the segment's first byte. */
  public static long start(String segment, long segmentBytes) {
    return (Long.parseLong(segment, 8, 16, 16) << Integer.SIZE)
        + Long.parseLong(segment, 16, 24, 16) * segmentBytes;
  }
}
