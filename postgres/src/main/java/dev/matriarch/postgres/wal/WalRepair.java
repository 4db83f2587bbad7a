package dev.matriarch.postgres.wal;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.wal.WalFiles.Scan;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.repair.Repair;
import dev.matriarch.protocol.repair.StoppedServerRules;
import dev.matriarch.protocol.repair.StoppedServerRules.Scanned;
import dev.matriarch.protocol.repair.StoppedServerRules.Start;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs each {@link Repair}, so that recovery reaches the last complete record in {@code
 * pg_wal}, and continues from exactly there. A repair that was interrupted can be repeated. What it
 * takes away stays in {@code pg_wal} with the suffix {@link #SET_ASIDE}, until a later repair takes
 * something away.
 */
public record WalRepair(Path dataDir) {
  public static final String SET_ASIDE = ".set-aside";

  private static final Logger LOG = LoggerFactory.getLogger(WalRepair.class);

  /** Repairs a stopped server that is about to start as a standby, and will not stream. */
  public Outcome beforeStart() {
    return repair(new Start.WithoutStreaming());
  }

  /**
   * Repairs a stopped server that is about to start with an upstream.
   *
   * @param record describes the upstream's history, if that is known
   */
  public Outcome beforeStreaming(Optional<ClusterRecord> record) {
    var repaired = repair(new Start.Streaming(record));
    if (repaired instanceof Outcome.Done
        && record.isPresent()
        && ControlFile.awaitsBackupEnd(dataDir)) {
      try {
        var scan = new WalFiles(dataDir).scanBackup();
        if (scan.isPresent()
            && StoppedServerRules.abandonsRecordOfBackup(scan.get().end(), record.get())) {
          abandon(scan.get());
        }
      } catch (IOException e) {
        LOG.warn("could not check the end of the WAL: {}", e.getMessage());
      }
    }
    return repaired;
  }

  /**
   * Performs {@link Repair#ABANDON_INCOMPLETE_RECORD}. The server must have no source of WAL.
   *
   * @param from see {@link WalFiles#end}
   */
  public Outcome abandonIncompleteRecord(Optional<Position> from) {
    try {
      abandon(new WalFiles(dataDir).scan(from));
      return new Outcome.Done("repaired");
    } catch (IOException e) {
      return failed(e);
    }
  }

  /** Sets aside the segments from which recovery would replay what the rewind has undone. */
  public void afterRewind(int timeline) throws IOException {
    var history = TimelineFiles.history(dataDir, timeline).orElse(TimelineHistory.EMPTY);
    var size = new WalFiles(dataDir).control().walSegmentBytes();
    var segments =
        list(WalName::isSegment).stream().map(it -> String.valueOf(it.getFileName())).toList();
    for (var name : StoppedServerRules.setAsideAfterRewind(segments, timeline, history, size)) {
      setAside(wal().resolve(name));
    }
    DurableFiles.syncDirectory(wal());
  }

  private Outcome repair(Start start) {
    var running = RunningPostmaster.beforeStart(dataDir);
    if (running.isPresent()) {
      return new Outcome.Failed(running.get());
    }
    var files = new WalFiles(dataDir);
    Scan scan;
    try {
      scan = files.scan(Optional.empty());
    } catch (IOException e) {
      // PostgreSQL gets the missing WAL from its sources, or reports why it cannot start.
      if (!ControlFile.awaitsBackupEnd(dataDir)) {
        LOG.warn("could not check the end of the WAL: {}", e.getMessage());
      }
      return new Outcome.Done("not repaired: " + e.getMessage());
    }
    try {
      repair(start, files, scan);
      return new Outcome.Done("the WAL ends at " + scan.end().position());
    } catch (IOException e) {
      return failed(e);
    }
  }

  private void repair(Start start, WalFiles files, Scan first) throws IOException {
    var done = new ArrayList<Repair>();
    var scan = first;
    while (true) {
      // A primary that was shut down cleanly has flushed every page.
      var isFlushed = files.control().state() == ControlData.State.SHUT_DOWN;
      var scanned = new Scanned(scan.end(), !isFlushed && hasWalAfterGap(scan));
      var next = StoppedServerRules.next(start, first.end(), scanned, done);
      if (next.isEmpty()) {
        return;
      }
      if (done.isEmpty() && next.get() != Repair.ABANDON_INCOMPLETE_RECORD) {
        deleteSetAside();
      }
      switch (next.get()) {
        case LEAVE_UNENTERED_TIMELINES -> leaveUnenteredTimelines(scan);
        case CLEAR_AFTER_GAP -> clearAfterGap(scan);
        case ABANDON_INCOMPLETE_RECORD -> {
          abandon(scan);
          return; // it is the last repair, so no scan is needed
        }
      }
      done.add(next.get());
      scan = files.scan(Optional.of(first.end().position()));
    }
  }

  private void leaveUnenteredTimelines(Scan scan) throws IOException {
    var position = scan.end().position();
    var lastByte = position.lsn().bytes() - 1;
    var longest = scan.lineage().fileOf(lastByte);
    var parents = scan.lineage().fileOf(position.timeline(), lastByte);
    if (!longest.equals(parents)) {
      if (Files.exists(parents)) {
        setAside(parents);
      }
      Files.move(longest, parents, StandardCopyOption.ATOMIC_MOVE);
    }
    // In descending order, the history file that makes a repair find the others goes last.
    var later =
        list(name ->
            WalFormat.FILE_NAME.matcher(name).matches()
                && WalName.timeline(name) > position.timeline());
    for (var file : later) {
      setAside(file);
    }
    DurableFiles.syncDirectory(wal());
    LOG.info(
        "the WAL ends at {}, and has no record of a later timeline; renamed {} to *{}",
        position,
        later.stream().map(Path::getFileName).toList(),
        SET_ASIDE);
  }

  private static boolean hasWalAfterGap(Scan scan) throws IOException {
    var format = scan.format();
    var gap = scan.end().arrived().bytes();
    var segment = format.segmentOf(gap);
    var path = scan.lineage().fileOf(gap);
    if (Files.notExists(path) || Files.size(path) != format.segmentBytes()) {
      return false;
    }
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      var first = format.pageOf(gap);
      var bytes = read(file, first - segment, format.pageBytes());
      // A later record in the same page links to a position that no recycled record can have.
      var from = (int) Math.max(gap - first, format.headerBytes(first));
      for (var at = from; at < format.pageBytes(); at += RecordReader.ALIGNMENT) {
        var link = bytes.getLong(at);
        if (link >= scan.end().position().lsn().bytes() && link < first + at) {
          return true;
        }
      }
      var next = segment + format.segmentBytes();
      for (var page = first + format.pageBytes(); page < next; page += format.pageBytes()) {
        if (format.isHeader(read(file, page - segment, WalFormat.SEGMENT_HEADER), 0, page)) {
          return true;
        }
      }
      return isBegun(scan, next);
    }
  }

  private void clearAfterGap(Scan scan) throws IOException {
    var size = scan.format().segmentBytes();
    var gap = scan.end().arrived().bytes();
    var segment = scan.format().segmentOf(gap);
    var last = segment;
    while (isBegun(scan, last + size)) {
      last += size;
    }
    for (; last > segment; last -= size) {
      setAside(scan.lineage().fileOf(last));
    }
    var path = scan.lineage().fileOf(gap);
    AtomicWriter.at(asideOf(path)).unsynced().copy(path);
    var zeros = new byte[WalFormat.PAGE_BYTES_MAX];
    for (var at = gap - segment; at < size; at += zeros.length) {
      SegmentFile.write(path, at, Arrays.copyOf(zeros, (int) Math.min(zeros.length, size - at)));
    }
    LOG.warn(
        "the WAL is unreadable after {}, as after a power failure; moved the rest to {}",
        scan.end().position(),
        asideOf(path));
  }

  private static boolean isBegun(Scan scan, long segment) throws IOException {
    var path = scan.lineage().fileOf(segment);
    if (Files.notExists(path) || Files.size(path) < WalFormat.SEGMENT_HEADER) {
      return false;
    }
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      return scan.format().isHeader(read(file, 0, WalFormat.SEGMENT_HEADER), 0, segment);
    }
  }

  private void abandon(Scan scan) throws IOException {
    if (scan.end().awaited().isEmpty()) {
      return;
    }
    var format = scan.format();
    var position = scan.end().position();
    var page = scan.end().arrived().bytes();
    var path = scan.lineage().fileOf(position.timeline(), page);
    SegmentFile.allocate(path, format.segmentBytes(), dataDir);
    SegmentFile.write(
        path, page - format.segmentOf(page), format.emptyHeader(position.timeline(), page));
    LOG.info("the WAL record after {} is incomplete; streaming resumes at its start", position);
  }

  private static ByteBuffer read(RandomAccessFile file, long at, int length) throws IOException {
    var bytes = new byte[length];
    file.seek(at);
    file.readFully(bytes);
    return WalFormat.view(bytes);
  }

  private static void setAside(Path file) throws IOException {
    Files.move(file, asideOf(file), StandardCopyOption.ATOMIC_MOVE);
  }

  private static Path asideOf(Path file) {
    return file.resolveSibling(file.getFileName() + SET_ASIDE);
  }

  private void deleteSetAside() throws IOException {
    for (var file : list(name -> name.endsWith(SET_ASIDE))) {
      LOG.info("removing {}, which an earlier repair has kept", file);
      Files.delete(file);
    }
  }

  /** In descending order. */
  private List<Path> list(Predicate<String> name) throws IOException {
    try (var files = Files.list(wal())) {
      return files
          .filter(it -> name.test(String.valueOf(it.getFileName())))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  private Path wal() {
    return dataDir.resolve("pg_wal");
  }

  private Outcome failed(IOException cause) {
    return new Outcome.Failed(
        "could not repair the end of the WAL in %s: %s".formatted(wal(), cause));
  }
}
