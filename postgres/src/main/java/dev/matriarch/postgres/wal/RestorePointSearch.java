package dev.matriarch.postgres.wal;

import dev.matriarch.protocol.model.Lsn;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Finds a restore point in WAL segments, without PostgreSQL's programs: the host that runs {@code
 * init} need not have them. The segments must be given newest first.
 */
public final class RestorePointSearch {
  private static final int ALIGNMENT = 8;
  private static final int INFO_AT = 16;
  private static final int RESOURCE_MANAGER_AT = 17;
  private static final int RESTORE_POINT = 0x70;

  /** The name ends the record. It is padded after a zero byte. */
  private static final int NAME_BYTES = 64;

  private static final int RECORD_BYTES_MIN = 24 + NAME_BYTES;
  private static final int RECORD_BYTES_MAX = 128;

  private final byte[] name;

  /** The first page of the segment that was given last: a record can end there. */
  private byte[] following = {};

  public RestorePointSearch(String name) {
    this.name = (name + "\0").getBytes(StandardCharsets.UTF_8);
  }

  /** Where the last restore point of this name begins. Invalid WAL has none. */
  public Optional<Lsn> lastIn(Path segment) throws IOException {
    try (var in =
        new BufferedInputStream(Files.newInputStream(segment), WalFormat.PAGE_BYTES_MAX)) {
      in.mark(WalFormat.SEGMENT_HEADER);
      var header =
          WalFormat.view(
              Arrays.copyOf(in.readNBytes(WalFormat.SEGMENT_HEADER), WalFormat.SEGMENT_HEADER));
      in.reset();
      var format = WalFormat.of(header);
      return format.isEmpty()
          ? Optional.empty()
          : lastIn(in, format.get(), header.getLong(WalFormat.ADDRESS_AT));
    }
  }

  private Optional<Lsn> lastIn(InputStream in, WalFormat format, long start) throws IOException {
    var found = Optional.<Lsn>empty();
    var first = in.readNBytes(format.pageBytes());
    var page = first;
    for (var address = start; isPage(page, format, address); address += page.length) {
      var next = in.readNBytes(format.pageBytes());
      var inPage = lastInPage(page, next.length == 0 ? following : next, format, address);
      found = inPage.isPresent() ? inPage : found;
      if (next.length == 0) {
        break;
      }
      page = next;
    }
    following = first;
    return found;
  }

  private Optional<Lsn> lastInPage(byte[] page, byte[] next, WalFormat format, long address) {
    var found = Optional.<Lsn>empty();
    var bytes = WalFormat.view(page);
    var continues = (bytes.getShort(WalFormat.FLAGS_AT) & WalFormat.CONTINUES) != 0;
    var at =
        format.headerBytes(address)
            + (continues ? aligned(bytes.getInt(WalFormat.REMAINING_AT)) : 0);
    while (at < page.length) {
      var length = bytes.getInt((int) at);
      if (length == 0) {
        break;
      }
      if (length >= RECORD_BYTES_MIN && length <= RECORD_BYTES_MAX) {
        var record = Arrays.copyOfRange(page, (int) at, (int) at + length);
        var here = page.length - (int) at;
        var end = address + page.length;
        var isComplete = here >= length;
        if (!isComplete
            && isPage(next, format, end)
            && WalFormat.view(next).getInt(WalFormat.REMAINING_AT) == length - here) {
          System.arraycopy(next, format.headerBytes(end), record, here, length - here);
          isComplete = true;
        }
        if (isComplete && isWanted(record)) {
          found = Optional.of(new Lsn(address + at));
        }
      }
      at += aligned(length);
    }
    return found;
  }

  private boolean isWanted(byte[] record) {
    var from = record.length - NAME_BYTES;
    return name.length <= NAME_BYTES
        && record[RESOURCE_MANAGER_AT] == 0
        && (record[INFO_AT] & 0xF0) == RESTORE_POINT
        && Arrays.equals(record, from, from + name.length, name, 0, name.length);
  }

  private static boolean isPage(byte[] page, WalFormat format, long address) {
    return page.length == format.pageBytes() && format.isHeader(WalFormat.view(page), 0, address);
  }

  private static long aligned(int length) {
    return (Integer.toUnsignedLong(length) + ALIGNMENT - 1) & -ALIGNMENT;
  }
}
