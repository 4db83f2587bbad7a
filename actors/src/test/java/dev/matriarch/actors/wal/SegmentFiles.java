package dev.matriarch.actors.wal;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/** A {@code pg_wal} directory as bytes. It parses no record, unlike the code under test. */
record SegmentFiles(Path directory) {
  static final int PAGE = 8192;
  static final int SEGMENT = 1 << 20;

  /** The first multiple of {@code unit} after {@code lsn}. */
  static long next(int unit, long lsn) {
    return (lsn / unit + 1) * unit;
  }

  Path historyFile(int timeline) {
    return directory.resolve("%08X.history".formatted(timeline));
  }

  /** Where each ancestor of {@code timeline} ends, oldest first. */
  List<Position> forks(int timeline) throws IOException {
    return TimelineHistory.parse(Files.readString(historyFile(timeline))).ancestors().stream()
        .map(it -> new Position(it.timeline(), it.forkLsn()))
        .toList();
  }

  /** Whether the segment that ends at or after {@code end} equals that of {@code other} so far. */
  boolean holds(Position end, SegmentFiles other) throws IOException {
    var last = end.lsn().bytes() - 1;
    var file = segment(end.timeline(), last);
    if (Files.notExists(file)) {
      return false;
    }
    var mismatch = Files.mismatch(file, other.segment(end.timeline(), last));
    return mismatch < 0 || mismatch > last % SEGMENT;
  }

  /** Copies the files that match {@code glob}, replacing those that exist. */
  void copy(String glob, SegmentFiles from) throws IOException {
    for (var file : from.files(glob)) {
      write(directory.resolve(file.getFileName()), Files.readAllBytes(file));
    }
  }

  /** Removes all WAL after {@code end}. */
  void cut(Position end) throws IOException {
    var lsn = end.lsn().bytes();
    var last = segment(end.timeline(), lsn - 1);
    for (var file : segments()) {
      if (file.compareTo(last) > 0) {
        Files.delete(file);
      }
    }
    if (lsn % SEGMENT != 0) {
      clear(end, SEGMENT);
    }
  }

  /** Writes zeros from {@code from} to the end of its page or segment. */
  void clear(Position from, int unit) throws IOException {
    var file = segment(from.timeline(), from.lsn().bytes());
    var offset = (int) (from.lsn().bytes() % SEGMENT);
    var bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, offset, (int) next(unit, offset), (byte) 0);
    write(file, bytes);
  }

  /** Adds future segments of timeline 1 with old content, as a checkpoint does. */
  void recycle() throws IOException {
    var all = files("00000001????????????????");
    var old = Files.readAllBytes(all.getFirst());
    var newest = Long.parseLong(all.getLast().getFileName().toString().substring(16), 16);
    for (var number = newest + 1; number <= newest + 4; number++) {
      write(segment(1, number * SEGMENT), old);
    }
  }

  private Path segment(int timeline, long lsn) {
    return directory.resolve("%08X%016X".formatted(timeline, lsn / SEGMENT));
  }

  private List<Path> segments() throws IOException {
    return files("[0-9A-F]".repeat(24));
  }

  private List<Path> files(String glob) throws IOException {
    var found = new TreeSet<Path>();
    try (var files = Files.newDirectoryStream(directory, glob)) {
      files.forEach(found::add);
    }
    return List.copyOf(found);
  }

  private static void write(Path file, byte[] bytes) throws IOException {
    PgFixture.own(Files.write(file, bytes));
  }
}
