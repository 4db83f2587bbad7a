package dev.matriarch.postgres.wal;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Reads the records that begin in one segment file, wherever that is and on whichever timeline. */
public final class SegmentRecords {
  private SegmentRecords() {}

  /**
   * Passes on each record, whose buffers are valid only during that call.
   *
   * @param next the following segment; if it is another file, a record that ends there is left out
   */
  public static void read(Path segment, Path next, Consumer<WalRecord> reader) throws IOException {
    var bytes = new byte[WalFormat.SEGMENT_HEADER];
    try (var file = Files.newInputStream(segment)) {
      file.readNBytes(bytes, 0, bytes.length);
    }
    var header = WalFormat.view(bytes);
    var format =
        WalFormat.of(header)
            .filter(it -> it.segmentBytes() == segment.toFile().length())
            .orElseThrow(() -> new IOException("a segment has an invalid header"));
    var start = header.getLong(WalFormat.ADDRESS_AT);
    var end = start + format.segmentBytes();
    try (var records =
        new RecordReader(it -> it == start ? segment : next, format, firstRecord(header, format))) {
      while (records.end() < end && records.next(reader)) {}
    }
  }

  /**
   * Whether a switch record ends the WAL of a segment that is not full.
   *
   * @param lastPage the address of its last written page
   */
  static boolean endsWithSwitch(Path segment, WalFormat format, long lastPage) throws IOException {
    var start = format.segmentOf(lastPage);
    var end = start + format.segmentBytes();
    var bytes = new byte[WalFormat.SEGMENT_HEADER];
    var header = WalFormat.view(bytes);
    // The record is only a header, but it may begin on the page before.
    for (var page = lastPage;
        page >= Math.max(start, lastPage - format.pageBytes());
        page -= format.pageBytes()) {
      try (var file = new RandomAccessFile(segment.toFile(), "r")) {
        file.seek(page - start);
        file.readFully(bytes);
      }
      var from = firstRecord(header, format);
      var rest = from - page - format.headerBytes(page);
      if (lastPage == start && rest > 0 && rest < RecordReader.HEADER) {
        return true; // it begins in the previous segment, where it cannot be checked
      }
      try (var records = new RecordReader(_ -> segment, format, from)) {
        while (records.end() < end && records.next()) {}
        if (from < end && records.end() == end) {
          return true;
        }
      }
    }
    return false;
  }

  /** Skips the rest of a record that began before the page of this header. */
  static long firstRecord(ByteBuffer header, WalFormat format) {
    var at = header.getLong(WalFormat.ADDRESS_AT);
    var continues = (header.getShort(WalFormat.FLAGS_AT) & WalFormat.CONTINUES) != 0;
    var rest = continues ? header.getInt(WalFormat.REMAINING_AT) : 0;
    while (rest > 0) {
      var bytes = Math.min(rest, format.pageBytes() - format.headerBytes(at));
      at += format.headerBytes(at) + bytes;
      rest -= bytes;
    }
    return (at + RecordReader.ALIGNMENT - 1) & -RecordReader.ALIGNMENT;
  }
}
