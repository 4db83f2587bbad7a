package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.process.ControlData;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The file names and page headers of one database cluster's WAL (xlog_internal.h).
 *
 * @param magic differs between major versions
 */
record WalFormat(short magic, long systemIdentifier, int segmentBytes, int pageBytes) {
  /** A segment or a timeline history file. */
  static final Pattern FILE_NAME = Pattern.compile("[0-7][0-9A-F]{7}([0-9A-F]{16}|\\.history)");

  static final int SEGMENT_HEADER = 40;
  static final int FLAGS_AT = 2;
  static final int TIMELINE_AT = 4;
  static final int ADDRESS_AT = 8;
  static final int REMAINING_AT = 16;

  /** The page begins with the rest of a record. */
  static final int CONTINUES = 0x1;

  /** PostgreSQL 19 has removed the flag 0x4, and has given its value to the next one. */
  private static final int MAGIC_OF_18 = 0xD118;

  private static final int PAGE_HEADER = 24;
  private static final int SYSTEM_AT = 24;
  private static final int SEGMENT_BYTES_AT = 32;
  private static final int PAGE_BYTES_AT = 36;
  private static final short IS_LONG = 0x2;
  private static final int PAGE_BYTES_MIN = 1 << 10;
  static final int PAGE_BYTES_MAX = 1 << 16;

  /** Empty unless {@code segment} begins with a header of this database cluster. */
  static Optional<WalFormat> of(Path segment, ControlData control) throws IOException {
    if (Files.notExists(segment)) {
      return Optional.empty();
    }
    var bytes = new byte[SEGMENT_HEADER];
    var header = view(bytes);
    try (var file = Files.newInputStream(segment)) {
      file.readNBytes(bytes, 0, SEGMENT_HEADER);
    }
    return of(header)
        .filter(it -> it.systemIdentifier == Long.parseUnsignedLong(control.systemIdentifier()))
        .map(it ->
            new WalFormat(it.magic, it.systemIdentifier, control.walSegmentBytes(), it.pageBytes));
  }

  /** Empty unless these bytes can be the header of a segment. */
  static Optional<WalFormat> of(ByteBuffer header) {
    var page = header.getInt(PAGE_BYTES_AT);
    return Integer.bitCount(page) == 1 && page >= PAGE_BYTES_MIN && page <= PAGE_BYTES_MAX
        ? Optional.of(
            new WalFormat(
                header.getShort(0),
                header.getLong(SYSTEM_AT),
                header.getInt(SEGMENT_BYTES_AT),
                page))
        : Optional.empty();
  }

  static ByteBuffer view(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
  }

  /**
   * The highest flag: a primary has crashed inside a record, and has written new records from this
   * page on.
   */
  int overwrites() {
    return Short.toUnsignedInt(magic) > MAGIC_OF_18 ? 0x4 : 0x8;
  }

  long segmentOf(long lsn) {
    return lsn & -segmentBytes;
  }

  long pageOf(long lsn) {
    return lsn & -pageBytes;
  }

  int headerBytes(long page) {
    return page == segmentOf(page) ? SEGMENT_HEADER : PAGE_HEADER;
  }

  /** Whether the header at this offset is that of {@code page}, and not one of a recycled file. */
  boolean isHeader(ByteBuffer bytes, int at, long page) {
    var flags = bytes.getShort(at + FLAGS_AT);
    var isFirst = page == segmentOf(page);
    return bytes.getShort(at) == magic
        && bytes.getLong(at + ADDRESS_AT) == page
        && Short.toUnsignedInt(flags) < 2 * overwrites()
        && isFirst == ((flags & IS_LONG) != 0)
        && (!isFirst || bytes.getLong(at + SYSTEM_AT) == systemIdentifier);
  }

  /** The header of a page that continues no record. */
  byte[] emptyHeader(int timeline, long page) {
    var bytes = new byte[headerBytes(page)];
    var header = view(bytes);
    header.putShort(0, magic).putInt(TIMELINE_AT, timeline).putLong(ADDRESS_AT, page);
    if (page == segmentOf(page)) {
      header.putShort(FLAGS_AT, IS_LONG).putLong(SYSTEM_AT, systemIdentifier);
      header.putInt(SEGMENT_BYTES_AT, segmentBytes).putInt(PAGE_BYTES_AT, pageBytes);
    }
    return bytes;
  }
}
