package dev.matriarch.postgres.wal;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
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
 */
record CommonWal(Position end, List<Part> files, int segmentBytes) {
  /** The first {@code bytes} of {@code source}, which a standby requests as {@code name}. */
  record Part(String name, Path source, long bytes) {}

  /**
   * Finds the files of a stopped server, and validates their records.
   *
   * @param from where to begin, if the segments reach back that far
   */
  static CommonWal find(Path dataDir, TimelineHistory leader, Lsn from) throws IOException {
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
    if (from.bytes() < fork) {
      var first = firstSegment(local, format, from.bytes(), fork);
      validate(local, format, first, fork);
      for (var at = first; at < fork; at += size) {
        var bytes = Math.min(size, fork - at);
        var name = WalName.segment(local.timelineOf(at + bytes - 1), at, size);
        files.add(new Part(name, local.fileOf(at), bytes));
      }
    }
    return new CommonWal(end, files, size);
  }

  long bytes() {
    return files.stream().mapToLong(Part::bytes).sum();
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
  private static long firstSegment(RecoverySegments local, WalFormat format, long from, long fork)
      throws IOException {
    var first = format.segmentOf(fork - 1);
    while (Files.exists(local.fileOf(first - 1))
        && (first > from || firstRecord(local, format, first) > Math.max(from, start(first)))) {
      first -= format.segmentBytes();
    }
    return first;
  }

  private static long start(long segment) {
    return segment + WalFormat.SEGMENT_HEADER;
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
