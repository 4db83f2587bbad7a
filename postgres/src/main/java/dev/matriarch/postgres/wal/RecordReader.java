package dev.matriarch.postgres.wal;

import dev.matriarch.protocol.model.Lsn;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads consecutive WAL records, and validates their page addresses, links and checksums
 * (xlogrecord.h). Records of any size take constant memory. pg_waldump reads only one timeline, and
 * does not report where the last record ends.
 */
final class RecordReader implements AutoCloseable {
  static final int ALIGNMENT = 8;

  static final int HEADER = 24;
  private static final int PREVIOUS_AT = 8;
  private static final int INFO_AT = 16;
  private static final int MANAGER_AT = 17;
  private static final int CHECKSUM_AT = 20;
  private static final int RM_XLOG = 0;
  private static final int XLOG_SWITCH = 0x40;
  private static final int KIND_MASK = 0xF0;
  private static final int CHUNK = WalFormat.PAGE_BYTES_MAX;
  private static final long NONE = -1;

  /** Holds the 33 blocks that a record can have, and the start of its main data. */
  private static final int BODY_MAX = 4 << 20;

  private final LongFunction<Path> files;
  private final WalFormat format;
  private final byte[] chunkBytes = new byte[CHUNK];
  private final byte[] headerBytes = new byte[HEADER];
  private final ByteBuffer chunk = WalFormat.view(chunkBytes);
  private final ByteBuffer header = WalFormat.view(headerBytes);
  private final CRC32C checksum = new CRC32C();

  /** Not a channel, which an interrupt would close. */
  private @Nullable RandomAccessFile file;

  private long fileAt = NONE;
  private long chunkAt = NONE;
  private int pageTimeline;
  private long last = NONE;
  private long end;
  private long stop;
  private boolean lacksPage;
  private int missing;

  /** The record after its header, if it is to be decoded. */
  private @Nullable ByteBuffer body;

  /**
   * Begins at the start of a record, or at the end of the one before it.
   *
   * @param files the file of the segment that begins at an LSN
   */
  RecordReader(LongFunction<Path> files, WalFormat format, long from) {
    this.files = files;
    this.format = format;
    end = from;
  }

  /** The end of the last complete record, as {@code pg_last_wal_replay_lsn()} would report it. */
  long end() {
    return end;
  }

  /** The start of the record before the one that was just read. */
  long previous() {
    return header.getLong(PREVIOUS_AT);
  }

  /** How far the failed {@link #next} has read. */
  long stop() {
    return stop;
  }

  /**
   * Where the record would end at the latest, if {@link #next} has failed for lack of a page in a
   * later segment.
   */
  Optional<Lsn> awaited() {
    var pages = Math.ceilDiv(missing, format.pageBytes() - WalFormat.SEGMENT_HEADER);
    return lacksPage && format.segmentOf(stop) > end
        ? Optional.of(new Lsn(stop + missing + (long) pages * WalFormat.SEGMENT_HEADER))
        : Optional.empty();
  }

  /** As {@link #next()}, and passes the record on. */
  boolean next(Consumer<WalRecord> reader) throws IOException {
    var bytes = body == null ? WalFormat.view(new byte[BODY_MAX]) : body;
    body = bytes;
    if (!next()) {
      return false;
    }
    var manager = Byte.toUnsignedInt(header.get(MANAGER_AT));
    var info = Byte.toUnsignedInt(header.get(INFO_AT));
    var length = header.getInt(0) - HEADER;
    reader.accept(WalRecord.decode(new Lsn(last), manager, info, bytes.flip(), length, format));
    return true;
  }

  /** Reads one record; false if it is incomplete or invalid. */
  boolean next() throws IOException {
    var start = NONE;
    var length = HEADER;
    var read = 0;
    stop = end;
    while (read < length) {
      var page = format.pageOf(stop);
      lacksPage = !load(page);
      if (lacksPage) {
        missing = length - read;
        return false;
      }
      var at = stop;
      if (at == page) {
        var flags = chunk.getShort(offset(page) + WalFormat.FLAGS_AT);
        read = (flags & format.overwrites()) != 0 ? 0 : read;
        if (((flags & WalFormat.CONTINUES) != 0) != (read > 0)
            || (read > 0 && chunk.getInt(offset(page) + WalFormat.REMAINING_AT) != length - read)) {
          return false;
        }
        at += format.headerBytes(page);
      }
      if (read == 0) {
        start = at;
        length = chunk.getInt(offset(at));
        checksum.reset();
        if (body != null) {
          body.clear();
        }
        if (length < HEADER) {
          return false;
        }
      }
      var bytes = (int) Math.min(length - read, page + format.pageBytes() - at);
      var ofHeader = Math.clamp(HEADER - read, 0, bytes);
      if (ofHeader > 0) {
        header.put(read, chunk, offset(at), ofHeader);
        if (read + ofHeader >= INFO_AT && !isLinked(start)) {
          return false;
        }
      }
      checksum.update(chunkBytes, offset(at) + ofHeader, bytes - ofHeader);
      if (body != null) {
        body.put(chunkBytes, offset(at) + ofHeader, Math.min(bytes - ofHeader, body.remaining()));
      }
      read += bytes;
      stop = at + bytes;
    }
    checksum.update(headerBytes, 0, CHECKSUM_AT);
    if ((int) checksum.getValue() != header.getInt(CHECKSUM_AT)) {
      // The last page may have been written only in part.
      stop = Math.max(end, format.pageOf(stop - 1));
      return false;
    }
    var isSwitch =
        header.get(MANAGER_AT) == RM_XLOG && (header.get(INFO_AT) & KIND_MASK) == XLOG_SWITCH;
    var unit = isSwitch ? format.segmentBytes() : ALIGNMENT;
    last = start;
    end = (stop + unit - 1) & -unit;
    return true;
  }

  private boolean isLinked(long start) {
    return last == NONE ? previous() >= 0 && previous() < start : previous() == last;
  }

  private int offset(long lsn) {
    return (int) (lsn - chunkAt);
  }

  /** Reads this page into the buffer; false if it has not been written. */
  private boolean load(long page) throws IOException {
    var segment = format.segmentOf(page);
    if (segment != fileAt && !(open(segment) && isWritten(segment))) {
      return false;
    }
    return isWritten(page);
  }

  private boolean isWritten(long page) throws IOException {
    if (file == null) {
      return false;
    }
    if ((page & -CHUNK) != chunkAt) {
      chunkAt = page & -CHUNK;
      file.seek(chunkAt - fileAt);
      chunk.limit(Math.clamp(file.length() - (chunkAt - fileAt), 0, CHUNK));
      file.readFully(chunkBytes, 0, chunk.limit());
    }
    if (offset(page) + format.pageBytes() > chunk.limit()
        || !format.isHeader(chunk, offset(page), page)) {
      return false;
    }
    // A file that was recycled at a timeline switch can keep its addresses.
    var before = pageTimeline;
    pageTimeline = chunk.getInt(offset(page) + WalFormat.TIMELINE_AT);
    return pageTimeline >= before;
  }

  private boolean open(long segment) throws IOException {
    close();
    var path = files.apply(segment);
    if (Files.notExists(path)) {
      return false;
    }
    try {
      file = new RandomAccessFile(path.toFile(), "r");
    } catch (FileNotFoundException e) {
      if (Files.notExists(path)) {
        return false; // a restartpoint has just removed it
      }
      throw e;
    }
    fileAt = segment;
    return true;
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
