package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.repair.WalEnd;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Finds the end of the WAL in a data directory. It changes nothing, and the server may run. */
public record WalFiles(Path dataDir) {
  /** A read of the control file can coincide with a write. */
  private static final int READS_MAX = 5;

  /** The end of the WAL, and the files through which it was reached. */
  record Scan(WalEnd end, RecoverySegments lineage, WalFormat format) {}

  /**
   * Reads the WAL to its end.
   *
   * @param from the end of a record that replay has reached or will reach. Without it, all WAL
   *     since the last checkpoint's redo position is read
   * @throws IOException also if this WAL does not make the data consistent
   */
  public WalEnd end(Optional<Position> from) throws IOException {
    return scan(from).end();
  }

  /**
   * Whether a stopped primary is known to have lost WAL that it had flushed. The WAL is scanned
   * only if neither the control file nor the page at {@code flushed} shows that it reaches that
   * far.
   */
  public boolean endsBefore(Position flushed) {
    try {
      var control = control();
      return required(control).compareTo(flushed) < 0
          && !hasBytesAt(control, flushed)
          && !end(Optional.empty()).covers(flushed);
    } catch (IOException e) {
      return false; // PostgreSQL reports why it cannot start
    }
  }

  /** A primary writes whole pages, which are zero after its last record. */
  private boolean hasBytesAt(ControlData control, Position end) throws IOException {
    var last = end.lsn().bytes() - 1;
    var path =
        dataDir
            .resolve("pg_wal")
            .resolve(WalName.segment(end.timeline(), last, control.walSegmentBytes()));
    var format = WalFormat.of(path, control);
    if (format.isEmpty()) {
      return false;
    }
    var page = format.get().pageOf(last);
    var bytes = new byte[format.get().pageBytes()];
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      file.seek(page - format.get().segmentOf(page));
      file.readFully(bytes);
    }
    var lastRecord = (int) Math.max(0, last + 1 - page - RecordReader.HEADER);
    return format.get().isHeader(WalFormat.view(bytes), 0, page)
        && IntStream.range(lastRecord, bytes.length).anyMatch(it -> bytes[it] != 0);
  }

  /** Whether recovery on this timeline finds the history file of a later one. */
  public boolean hasTimelineAfter(int timeline) {
    return Files.exists(dataDir.resolve("pg_wal").resolve(WalName.history(timeline + 1)));
  }

  Scan scan(Optional<Position> from) throws IOException {
    var control = control();
    if (ControlFile.awaitsBackupEnd(dataDir)) {
      throw new IOException("recovery has not reached the end of the base backup or rewind");
    }
    while (true) {
      var found = furthest(control, from);
      var before = control;
      control = control();
      var required = required(control).lsn();
      if (found.isPresent() && found.get().end.position().lsn().compareTo(required) >= 0) {
        return found.get();
      }
      // Otherwise replay has overtaken the scan, and may have removed files.
      if (control.checkpoint().equals(before.checkpoint())
          && required.equals(required(before).lsn())) {
        throw new IOException(
            "the WAL in pg_wal does not reach the consistent recovery point %s"
                .formatted(required));
      }
    }
  }

  /** How far replay can get. Unlike {@link #end}, the data need not be consistent there. */
  public Optional<Lsn> lastRecordEnd() throws IOException {
    return scanBackup().map(it -> it.end().position().lsn());
  }

  /** Reads on from the checkpoint in the control file, also if the data is not consistent there. */
  Optional<Scan> scanBackup() throws IOException {
    return furthest(control(), Optional.empty());
  }

  ControlData control() throws IOException {
    for (var n = 0; n < READS_MAX; n++) {
      var control = ControlFile.read(dataDir);
      if (control.isPresent()) {
        return control.get();
      }
    }
    throw new IOException("could not read the control file of " + dataDir);
  }

  /** How far every recovery of this data must get. */
  private static Position required(ControlData control) {
    var checkpoint = control.checkpoint();
    var inside = new Position(checkpoint.timeline(), checkpoint.lsn().next());
    return later(inside, control.minimumRecoveryEnd().orElse(inside));
  }

  private static Position later(Position one, Position other) {
    return one.compareTo(other) >= 0 ? one : other;
  }

  /** Tries the possible target timelines, newest first, until one has a complete record. */
  private Optional<Scan> furthest(ControlData control, Optional<Position> from) throws IOException {
    var reached = later(required(control), from.orElse(required(control)));
    var start = from.map(Position::lsn).filter(it -> it.compareTo(control.checkpoint().lsn()) > 0);
    var best = Optional.<Scan>empty();
    var newest = reached.timeline() + timelinesAfter(reached.timeline()).size();
    for (var target = newest; target >= reached.timeline(); target--) {
      var lineage = RecoverySegments.of(dataDir, control.walSegmentBytes(), target);
      if (target > reached.timeline()
          && !(lineage.descendsFrom(reached) && Files.exists(lineage.fileOf(lineage.fork())))) {
        continue;
      }
      var scan = read(lineage, control, start, reached.timeline());
      if (scan.isPresent()) {
        var position = scan.get().end.position();
        if (best.isEmpty() || position.compareTo(best.get().end.position()) >= 0) {
          best = scan;
        }
        if (position.timeline() == target) {
          break;
        }
      }
    }
    return best;
  }

  /** Empty if these files lack the checkpoint record. */
  private Optional<Scan> read(
      RecoverySegments lineage, ControlData control, Optional<Lsn> from, int oldest)
      throws IOException {
    var checkpoint = control.checkpoint().lsn().bytes();
    var found = WalFormat.of(lineage.fileOf(checkpoint), control);
    if (found.isEmpty() || endOfRecord(lineage, found.get(), checkpoint) == checkpoint) {
      return Optional.empty();
    }
    var format = found.get();
    var start = from.orElse(control.checkpointRedo()).bytes();
    var end = start;
    var arrived = start;
    var awaited = Optional.<Lsn>empty();
    try (var reader = new RecordReader(lineage::fileOf, format, start)) {
      var more = reader.next();
      // A page that was received in part still has the valid records of the recycled file.
      if (!more || from.isEmpty() || endOfRecord(lineage, format, reader.previous()) == start) {
        while (more) {
          more = reader.next();
        }
        end = reader.end();
        arrived = reader.stop();
        awaited = reader.awaited();
      }
    }
    var timeline = Math.max(oldest, lineage.timelineOf(end - 1));
    var walEnd =
        new WalEnd(
            new Position(timeline, new Lsn(end)),
            new Lsn(arrived),
            awaited,
            timelinesAfter(timeline));
    return Optional.of(new Scan(walEnd, lineage, format));
  }

  /** Returns {@code start} if no valid record is there. */
  private static long endOfRecord(RecoverySegments lineage, WalFormat format, long start)
      throws IOException {
    try (var reader = new RecordReader(lineage::fileOf, format, start)) {
      return reader.next() ? reader.end() : start;
    }
  }

  /** Like PostgreSQL, it stops at the first number without a history file. */
  private List<Integer> timelinesAfter(int timeline) {
    var later = new ArrayList<Integer>();
    for (var it = timeline; hasTimelineAfter(it); it++) {
      later.add(it + 1);
    }
    return later;
  }
}
