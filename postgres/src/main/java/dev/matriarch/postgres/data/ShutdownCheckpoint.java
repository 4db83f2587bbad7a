package dev.matriarch.postgres.data;

import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/** The last WAL record of a cleanly stopped primary. The control file has only its beginning. */
public final class ShutdownCheckpoint {
  // From xlog_internal.h and xlogrecord.h, on a 64-bit machine.
  private static final int PAGE = 8192;
  private static final int PAGE_HEADER = 24;
  private static final int SEGMENT_HEADER = 40;
  private static final int RECORD_HEADER = 24;
  private static final int ALIGNMENT = 8;

  private ShutdownCheckpoint() {}

  /** The end of that record. If it is unreadable, a position inside it, where no timeline forks. */
  public static Position end(Path dataDir, ControlData stopped) {
    var at = stopped.checkpoint();
    var start = at.lsn().bytes();
    var length = lengthAt(dataDir.resolve("pg_wal").resolve(stopped.walFile(start)), stopped);
    return new Position(
        at.timeline(),
        length > RECORD_HEADER && length < PAGE
            ? new Lsn(end(start, length, stopped.walSegmentBytes()))
            : at.lsn().next());
  }

  /** A record that does not fit into its page continues after the next page's header. */
  static long end(long start, int length, int segmentBytes) {
    var end = start + Math.ceilDiv(length, ALIGNMENT) * (long) ALIGNMENT;
    var nextPage = (start | (PAGE - 1)) + 1;
    if (end <= nextPage) {
      return end;
    }
    return end + (nextPage % segmentBytes == 0 ? SEGMENT_HEADER : PAGE_HEADER);
  }

  /** The record's first field, {@code xl_tot_len}; 0 if it cannot be read. */
  private static int lengthAt(Path segment, ControlData stopped) {
    var field = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
    try (var file = Files.newByteChannel(segment)) {
      file.position(stopped.checkpoint().lsn().bytes() % stopped.walSegmentBytes());
      return file.read(field) == Integer.BYTES ? field.getInt(0) : 0;
    } catch (IOException e) {
      return 0;
    }
  }
}
