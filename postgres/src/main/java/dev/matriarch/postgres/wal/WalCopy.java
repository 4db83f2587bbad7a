package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.BooleanSupplier;

/**
 * Appends another member's WAL to that of a fenced standby, as a WAL receiver would. Nothing before
 * the standby's own position is overwritten, and recovery validates each record, so an interrupted
 * copy only ends earlier.
 */
public record WalCopy(Path dataDir, WalBytes source) {
  /**
   * Copies until the WAL reaches {@code until}, or until it is no longer {@code allowed}.
   *
   * @param own the end of the standby's last complete record
   */
  public void run(Position own, Position until, BooleanSupplier allowed) throws IOException {
    var size = new WalFiles(dataDir).control().walSegmentBytes();
    copyHistories(own, until.timeline(), size);
    var lineage = RecoverySegments.of(dataDir, size, until.timeline());
    var at = own.lsn().bytes();
    if (!lineage.fileOf(at).equals(lineage.fileOf(own.timeline(), at))) {
      at &= -size; // a timeline's first segment repeats its parent's
    }
    while (at < until.lsn().bytes() && allowed.getAsBoolean()) {
      var path = lineage.fileOf(at);
      var end = Math.min(until.lsn().bytes(), (at & -size) + size);
      SegmentFile.allocate(path, size, dataDir);
      try {
        while (at < end && allowed.getAsBoolean()) {
          at += copyChunk(path, at % size, end - at);
        }
      } finally {
        // The fence that follows reports whatever has arrived.
        OwnedFile.sync(path);
      }
    }
  }

  private int copyChunk(Path segment, long offset, long atMost) throws IOException {
    var bytes = source.read(String.valueOf(segment.getFileName()), offset);
    if (bytes.length == 0) {
      throw new IOException(
          "the source's segment %s is incomplete".formatted(segment.getFileName()));
    }
    var length = (int) Math.min(bytes.length, atMost);
    SegmentFile.write(segment, offset, Arrays.copyOf(bytes, length));
    return length;
  }

  /** The newest comes first, so that recovery never targets a timeline in between. */
  private void copyHistories(Position own, int target, int segmentBytes) throws IOException {
    for (var timeline = target; timeline > own.timeline(); timeline--) {
      var name = WalName.history(timeline);
      var content = readAll(name);
      if (timeline == target) {
        var history = TimelineHistory.parse(new String(content, StandardCharsets.UTF_8));
        if (!new RecoverySegments(dataDir, segmentBytes, target, history).descendsFrom(own)) {
          throw new IOException("the local WAL has diverged from timeline " + target);
        }
      }
      OwnedFile.replace(dataDir.resolve("pg_wal").resolve(name), content, dataDir);
    }
  }

  private byte[] readAll(String name) throws IOException {
    var all = new ByteArrayOutputStream();
    byte[] chunk;
    do {
      chunk = source.read(name, all.size());
      all.write(chunk);
    } while (chunk.length == WalBytes.CHUNK);
    return all.toByteArray();
  }
}
