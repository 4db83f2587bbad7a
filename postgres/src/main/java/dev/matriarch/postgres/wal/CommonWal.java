package dev.matriarch.postgres.wal;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The WAL in {@code pg_wal} that is also in the leader's history.
 *
 * @param end where the two diverge, which is the end of a record
 * @param files the history files, then consecutive segments of which the last is cut at {@code end}
 * @param lacksRoom earlier segments were left out, because their copies would not fit
 */
record CommonWal(Position end, List<Part> files, boolean lacksRoom) {
  /** The first {@code bytes} of {@code source}, which a standby requests as {@code name}. */
  record Part(String name, Path source, long bytes) {}

  /**
   * Finds the files of a stopped server, and validates their records.
   *
   * @param from where to begin, if the segments reach back that far
   * @param freeBytes of the disk to which they are to be copied
   */
  static CommonWal find(Path dataDir, TimelineHistory leader, Lsn from, long freeBytes)
      throws IOException {
    var scan = new WalFiles(dataDir).scan(Optional.empty());
    var local = scan.lineage();
    var format = scan.format();
    var size = format.segmentBytes();
    var fork = fork(scan.end().position(), local, leader);
    var end = new Position(local.timelineOf(fork - 1), new Lsn(fork));
    var files = new ArrayList<Part>();
    for (var timeline = 2; timeline <= end.timeline(); timeline++) {
      var file = dataDir.resolve("pg_wal").resolve(WalName.history(timeline));
      if (Files.exists(file)) {
        files.add(new Part(WalName.history(timeline), file, Files.size(file)));
      }
    }
    if (from.bytes() >= fork) {
      return new CommonWal(end, files, false);
    }
    var first = format.segmentOf(fork - 1);
    if (!fits(fork - first, freeBytes, format)) {
      throw new IOException("not enough disk space (%d MB are free)".formatted(freeBytes >> 20));
    }
    while (wantsPrevious(local, format, first, from.bytes())
        && fits(fork - first + size, freeBytes, format)) {
      first -= size;
    }
    validate(local, format, first, fork);
    for (var at = first; at < fork; at += size) {
      var bytes = Math.min(size, fork - at);
      var name = WalName.segment(local.timelineOf(at + bytes - 1), at, size);
      files.add(new Part(name, local.fileOf(at), bytes));
    }
    return new CommonWal(end, files, wantsPrevious(local, format, first, from.bytes()));
  }

  /** Where the first of the two leaves the newest timeline that both have. */
  private static long fork(Position own, RecoverySegments local, TimelineHistory leader)
      throws IOException {
    for (var ancestor : leader.ancestors().reversed()) {
      var fork = ancestor.forkLsn().bytes();
      if (ancestor.timeline() == own.timeline()) {
        if (own.lsn().bytes() < fork) {
          throw new IOException("the WAL ends at %s, before the fork".formatted(own));
        }
        return fork;
      }
      var left = local.history().forkOf(ancestor.timeline());
      if (left.isPresent() && ancestor.timeline() < own.timeline()) {
        return Math.min(fork, left.get().bytes());
      }
    }
    throw new IOException("the leader's history has none of the local timelines");
  }

  /** A standby resumes at the start of a record, which may be in an earlier segment. */
  private static boolean wantsPrevious(
      RecoverySegments local, WalFormat format, long segment, long from) throws IOException {
    return Files.exists(local.fileOf(segment - 1))
        && (segment > from
            || firstRecord(local, format, segment)
                > Math.max(from, segment + WalFormat.SEGMENT_HEADER));
  }

  /** The voter state is on the same disk as the copy, and the rewind may need that disk too. */
  private static boolean fits(long bytes, long freeBytes, WalFormat format) {
    var left = new WalSpace(freeBytes - bytes, format.segmentBytes());
    return left.hasAmpleSpace() && bytes <= left.retainableBytes();
  }

  private static void validate(RecoverySegments local, WalFormat format, long first, long fork)
      throws IOException {
    try (var records = new RecordReader(local::fileOf, format, firstRecord(local, format, first))) {
      while (records.end() < fork && records.next()) {}
      if (records.end() != fork) {
        throw new IOException(
            "the WAL is not readable from %s to the fork at %s"
                .formatted(new Lsn(records.end()), new Lsn(fork)));
      }
    }
  }

  private static long firstRecord(RecoverySegments local, WalFormat format, long segment)
      throws IOException {
    var bytes = new byte[WalFormat.SEGMENT_HEADER];
    try (var file = Files.newInputStream(local.fileOf(segment))) {
      file.readNBytes(bytes, 0, bytes.length);
    }
    if (!format.isHeader(WalFormat.view(bytes), 0, segment)) {
      throw new IOException("%s has an invalid header".formatted(local.fileOf(segment)));
    }
    return SegmentRecords.firstRecord(WalFormat.view(bytes), format);
  }
}
