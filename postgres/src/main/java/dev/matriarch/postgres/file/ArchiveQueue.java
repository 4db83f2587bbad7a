package dev.matriarch.postgres.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.protocol.backup.Inheritance;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files in {@code pg_wal/archive_status} that tell the archiver what to archive.
 *
 * <p>With {@code archive_mode = on} a standby marks all WAL that it receives as archived, whether
 * or not the primary ever archives it. So a failover would leave a gap in the archive.
 *
 * <p>A primary never removes a file without a status, but queues it only when a checkpoint would
 * remove it. The agent therefore takes the status away to keep a file, and queues it in time.
 */
public record ArchiveQueue(Path dataDir) {
  private static final Predicate<String> ANY = Pattern.compile("[0-9A-F]{8}.*").asMatchPredicate();
  private static final String READY = ".ready";
  private static final String DONE = ".done";

  /** PostgreSQL ignores it, so that the file has no status there. */
  private static final String DEFERRED = ".deferred";

  /** From version 2.59 on, an empty file makes pgBackRest's asynchronous archiving fail. */
  private static final String SKIPPED_TIMELINE = "# This timeline ID was skipped.\n";

  private static final Comparator<String> ARCHIVER_ORDER =
      Comparator.comparing((String it) -> !WalName.isHistory(it))
          .thenComparing(Comparator.naturalOrder());

  private static final int TIMELINE_DIGITS = 8;

  /**
   * What this primary has not archived.
   *
   * @param flushed the end of its WAL at some time before this call
   */
  public ArchiveBacklog backlog(Position flushed, long segmentBytes) throws IOException {
    var current = WalName.segment(flushed.timeline(), flushed.lsn().bytes(), segmentBytes);
    var done = Set.copyOf(names(status(), ANY, DONE));
    var inheritance = inheritance(Optional.empty(), flushed.timeline(), segmentBytes);
    var first =
        inheritance.unarchived(segments(), done, current).stream()
            .filter(this::isUnarchived)
            .findFirst();
    return new ArchiveBacklog(
        first.orElse(current),
        names(wal(), WalName::isHistory, "").stream().filter(it -> !done.contains(it)).toList());
  }

  /** The segments of earlier timelines that this primary has not archived, oldest first. */
  public List<String> inherited(int timeline, long segmentBytes) throws IOException {
    var done = archived();
    return inheritance(Optional.empty(), timeline, segmentBytes).inherited(segments(), done);
  }

  /**
   * Before a promotion: takes the status from what the previous primary may not have archived. The
   * segments are not queued yet, because their unused ends have to be cleared first, and clients
   * must not wait for that.
   *
   * @param backlog of the previous primary; empty if it is not known
   * @param timeline that this standby is on
   */
  public void takeOver(Optional<ArchiveBacklog> backlog, int timeline, long segmentBytes)
      throws IOException {
    var inheritance = inheritance(backlog, timeline, segmentBytes);
    var segments = segments();
    var changed = false;
    // Left from an earlier time as the primary. The backlog says whether they are still missing.
    for (var name : names(status(), ANY, DEFERRED)) {
      Files.delete(status(name, DEFERRED));
    }
    var takeOver = inheritance.takeOver(segments, archived());
    for (var name : takeOver.unmark()) {
      changed |= Files.deleteIfExists(status(name, DONE));
    }
    if (changed) {
      DurableFiles.syncDirectory(status());
    }
    // Last, because a full disk can refuse a new file.
    for (var name : takeOver.mark()) {
      var _ = create(name, DONE);
    }
  }

  /** Whether {@code pg_wal} has only later segments, on whichever timeline. */
  public boolean beginsAfter(String segment) throws IOException {
    return segments().stream().allMatch(it -> number(it).compareTo(number(segment)) > 0);
  }

  /**
   * The complete segments of this primary's history that have no status, oldest first: those of
   * {@link #takeOver}, and those whose status a crash has prevented or lost.
   */
  public List<String> unqueued(Position flushed, long segmentBytes) throws IOException {
    var current = WalName.segment(flushed.timeline(), flushed.lsn().bytes(), segmentBytes);
    var inheritance = inheritance(Optional.empty(), flushed.timeline(), segmentBytes);
    var statuses = Set.copyOf(names(status(), ANY, ""));
    var segments =
        segments().stream()
            .filter(it -> !statuses.contains(it + DONE) && !statuses.contains(it + READY))
            .toList();
    return inheritance.unarchived(segments, Set.of(), current).stream()
        .filter(it -> hasNoStatus(it) && !has(it, DEFERRED))
        .toList();
  }

  /**
   * Queues those of {@link Inheritance#historyFilesToQueue} that have no status.
   *
   * @param foreign timelines for which the archive has a history file already, which that of a
   *     skipped number must not replace
   * @param isAbsent whether the archive is known to lack a timeline. The file of a skipped number
   *     waits for that
   * @return whether any was queued
   */
  public boolean queueHistoryFiles(int timeline, Set<Integer> foreign, IntPredicate isAbsent)
      throws IOException {
    for (var number : foreign) {
      if (number < timeline) {
        var _ = create(WalName.history(number), DONE);
      }
    }
    var isArchived = has(WalName.history(timeline), DONE);
    var files = names(wal(), WalName::isHistory, "");
    var added = false;
    for (var name : Inheritance.historyFilesToQueue(files, timeline, isArchived)) {
      if (hasNoStatus(name)
          && !has(name, DEFERRED)
          && (!isPlaceholder(name) || isAbsent.test(WalName.timeline(name)))) {
        added |= fill(name) && add(name);
      }
    }
    return added;
  }

  private boolean isPlaceholder(String history) throws IOException {
    var text = Files.readString(wal().resolve(history), StandardCharsets.ISO_8859_1);
    return text.isEmpty() || text.equals(SKIPPED_TIMELINE);
  }

  /** Returns whether the history file has content. On a full disk, the segments go first. */
  private boolean fill(String history) throws IOException {
    var file = wal().resolve(history);
    if (Files.size(file) == 0 && Files.getFileStore(file).getUsableSpace() > 0) {
      var _ = OwnedFile.replace(file, SKIPPED_TIMELINE.getBytes(StandardCharsets.UTF_8), dataDir);
    }
    return Files.size(file) > 0;
  }

  /** Queues a file, and returns false if it already has a status. */
  public boolean add(String name) throws IOException {
    return create(name, READY);
  }

  public void remove(String name) throws IOException {
    Files.deleteIfExists(status(name, READY));
  }

  /** The queued files in the archiver's order: history files first, then the oldest. */
  public List<String> ready() throws IOException {
    return names(status(), ANY, READY).stream().sorted(ARCHIVER_ORDER).toList();
  }

  /** The file that the archiver takes next, or would take if it were not deferred. */
  public Optional<String> next() throws IOException {
    return Stream.concat(deferred().stream(), names(status(), ANY, READY).stream())
        .min(ARCHIVER_ORDER);
  }

  /** Lets the archiver pass a queued file, which stays unarchived. False if it is not queued. */
  public boolean defer(String name) throws IOException {
    return changeStatus(name, READY, DEFERRED);
  }

  public List<String> deferred() throws IOException {
    return names(status(), ANY, DEFERRED).stream().filter(this::hasNoStatus).toList();
  }

  /** The files that are queued or deferred. */
  public Set<String> pending() throws IOException {
    return Set.copyOf(Stream.concat(ready().stream(), deferred().stream()).toList());
  }

  /** The files that count as archived. */
  public Set<String> archived() throws IOException {
    return Set.copyOf(names(status(), ANY, DONE));
  }

  /** For a file that has reached the archive in another way, and may still be in {@code pg_wal}. */
  public void markArchived(String name) throws IOException {
    var _ = skip(name) || changeStatus(name, DEFERRED, DONE) || create(name, DONE);
  }

  public void queueDeferred() throws IOException {
    for (var name : names(status(), ANY, DEFERRED)) {
      var _ = add(name);
      Files.deleteIfExists(status(name, DEFERRED));
    }
  }

  /** Marks a queued file as archived. False if it is not queued. */
  public boolean skip(String name) throws IOException {
    return changeStatus(name, READY, DONE);
  }

  /**
   * Takes files that do not exist out of the queue, and returns whether there were any. PostgreSQL
   * does so only in their turn, but pgBackRest looks ahead, and fails on them before.
   */
  public boolean removeOrphans() throws IOException {
    var files = Set.copyOf(names(wal(), ANY, ""));
    var removed = false;
    for (var name : names(status(), ANY, READY)) {
      if (!files.contains(name) && Files.notExists(wal().resolve(name))) {
        removed |= Files.deleteIfExists(status(name, READY));
      }
    }
    return removed;
  }

  /** In this order: a checkpoint removes the file before its status. */
  public boolean isUnarchived(String name) {
    return !has(name, DONE) && Files.exists(wal().resolve(name));
  }

  /** In this order: the archiver renames the status. */
  private boolean hasNoStatus(String name) {
    return !has(name, READY) && isUnarchived(name);
  }

  /** Not synced: after a power failure the file has no status again, which loses nothing. */
  private boolean create(String name, String suffix) throws IOException {
    var isNew = hasNoStatus(name);
    if (isNew) {
      AtomicWriter.at(status(name, suffix)).ownedBy(FileOwner.like(wal())).unsynced().createEmpty();
    }
    return isNew;
  }

  private boolean changeStatus(String name, String from, String to) throws IOException {
    try {
      Files.move(status(name, from), status(name, to), StandardCopyOption.ATOMIC_MOVE);
      return true;
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  private Inheritance inheritance(
      Optional<ArchiveBacklog> backlog, int timeline, long segmentBytes) {
    var history = TimelineFiles.history(dataDir, timeline).orElse(TimelineHistory.EMPTY);
    return new Inheritance(backlog, timeline, history, segmentBytes);
  }

  private List<String> segments() throws IOException {
    return names(wal(), WalName::isSegment, "");
  }

  private static String number(String segment) {
    return segment.substring(TIMELINE_DIGITS);
  }

  private boolean has(String name, String suffix) {
    return Files.exists(status(name, suffix));
  }

  /** Sorted, and without the suffix. */
  private static List<String> names(Path directory, Predicate<String> kind, String suffix)
      throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(it -> String.valueOf(it.getFileName()))
          .filter(it -> it.endsWith(suffix))
          .map(it -> it.substring(0, it.length() - suffix.length()))
          .filter(kind)
          .sorted()
          .toList();
    }
  }

  private Path wal() {
    return dataDir.resolve("pg_wal");
  }

  private Path status() {
    return wal().resolve("archive_status");
  }

  private Path status(String name, String suffix) {
    return status().resolve(name + suffix);
  }
}
