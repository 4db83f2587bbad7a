package dev.matriarch.protocol.model;

import java.util.HexFormat;

/**
 * The names of the files in {@code pg_wal}. A segment's name has three groups of eight digits: the
 * timeline, the upper 32 bits of its LSN, and its number within that range.
 */
public final class WalName {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private WalName() {}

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
