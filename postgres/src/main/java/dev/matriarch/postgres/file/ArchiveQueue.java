package dev.matriarch.postgres.file;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.ArchiveBacklog;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files in {@code pg_wal/archive_status} that tell the archiver what to archive.
 *
 * <p>With {@code archive_mode = on} a standby marks all WAL that it receives as archived, whether
 * or not the primary ever archives it. So a failover would leave a gap in the archive.
 */
public record ArchiveQueue(Path dataDir) {
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");
  private static final Pattern HISTORY = Pattern.compile("[0-9A-F]{8}\\.history");
  private static final Pattern ANY = Pattern.compile("[0-9A-F]{8}.*");
  private static final String READY = ".ready";
  private static final String DONE = ".done";

  /** PostgreSQL ignores it. A primary's checkpoint queues such a segment instead of removing it. */
  private static final String DEFERRED = ".deferred";

  private static final int TIMELINE_DIGITS = 8;

  /**
   * What this primary has not archived.
   *
   * @param flushed the end of its WAL at some time before this call
   */
  public ArchiveBacklog backlog(Position flushed, long segmentBytes) throws IOException {
    var current = WalName.segment(flushed.timeline(), flushed.lsn().bytes(), segmentBytes);
    var deferred = deferred();
    var first =
        Stream.concat(deferred.stream(), names(status(), SEGMENT, READY).stream())
            .min(Comparator.naturalOrder())
            .filter(it -> it.compareTo(current) < 0)
            .orElse(current);
    return new ArchiveBacklog(
        first, names(wal(), HISTORY, "").stream().filter(it -> !has(it, DONE)).toList());
  }

  /**
   * Before {@link #takeOver}: gives the last complete segment the status of received WAL. It has
   * none if the server was killed just as it completed the segment. PostgreSQL would queue it only
   * when it is about to be removed, and no recovery could pass it until then.
   *
   * @param end of this standby's WAL
   */
  public void markLastSegment(Position end, long segmentBytes) throws IOException {
    var name = WalName.segment(end.timeline(), end.lsn().bytes() - segmentBytes, segmentBytes);
    if (hasNoStatus(name) && !has(name, DEFERRED)) {
      AtomicWriter.at(status().resolve(name + DONE)).ownedBy(FileOwner.like(wal())).createEmpty();
    }
  }

  /** The inherited segments that are not queued yet. */
  public List<String> deferred() throws IOException {
    return names(status(), SEGMENT, DEFERRED).stream().filter(this::hasNoStatus).toList();
  }

  /** Returns whether any segment was queued. */
  public boolean queueDeferred() throws IOException {
    var names = names(status(), SEGMENT, DEFERRED);
    var added = addAll(names);
    for (var name : names) {
      Files.delete(status().resolve(name + DEFERRED));
    }
    return added;
  }

  /** The file that the archiver takes next: history files first, then the oldest. */
  public Optional<String> next() throws IOException {
    var ready = names(status(), ANY, READY);
    return ready.stream()
        .filter(HISTORY.asMatchPredicate())
        .findFirst()
        .or(() -> ready.stream().findFirst());
  }

  /**
   * Before a promotion: keeps what the previous primary may not have archived, for {@link
   * #queueDeferred} and {@link #queueHistoryFiles}. The segments are not queued yet, because their
   * unused ends have to be cleared first, and clients must not wait for that.
   *
   * @param backlog of the previous primary; empty: not known, so everything is queued
   * @param timeline that this standby is on
   * @return the first segment of the backlog, if this server has already removed it
   */
  public Optional<String> takeOver(
      Optional<ArchiveBacklog> backlog, int timeline, long segmentBytes) throws IOException {
    var history = TimelineFiles.history(dataDir, timeline).orElse(TimelineHistory.EMPTY);
    var first = backlog.map(ArchiveBacklog::firstSegment);
    var segments = names(wal(), SEGMENT, "");
    var changed = false;
    // Left from an earlier time as the primary. The backlog says whether they are still missing.
    for (var name : deferred()) {
      changeStatus(name, DEFERRED, DONE);
    }
    for (var name : ArchiveBacklog.inherited(backlog, segments)) {
      if (has(name, DONE) && !ArchiveBacklog.isAbandoned(name, history, segmentBytes)) {
        changeStatus(name, DONE, DEFERRED);
        changed = true;
      }
    }
    for (var name : names(status(), HISTORY, DONE)) {
      if (backlog.map(it -> it.historyFiles().contains(name)).orElse(true)) {
        changed |= Files.deleteIfExists(status().resolve(name + DONE));
      }
    }
    if (changed) {
      DurableFiles.syncDirectory(status());
    }
    return first.filter(
        wanted -> segments.stream().allMatch(it -> number(it).compareTo(number(wanted)) > 0));
  }

  /**
   * Queues the history files without a status, among them those of skipped timeline numbers: a
   * recovery looks for the latest timeline number by number, and stops at the first missing file.
   * The current one goes first, so that its success shows that the archive works.
   *
   * @param foreign timelines for which the archive has a history file already, which an empty one
   *     must not replace
   * @return whether any was queued
   */
  public boolean queueHistoryFiles(int timeline, Set<Integer> foreign) throws IOException {
    for (var number : foreign) {
      if (number < timeline && hasNoStatus(WalName.history(number))) {
        AtomicWriter.at(status().resolve(WalName.history(number) + DONE))
            .ownedBy(FileOwner.like(wal()))
            .createEmpty();
      }
    }
    var current = WalName.history(timeline);
    var isArchived = has(current, DONE);
    return addAll(
        names(wal(), HISTORY, "").stream()
            .filter(it -> it.equals(current) || (isArchived && it.compareTo(current) < 0))
            .toList());
  }

  /** Returns whether any file was queued. */
  private boolean addAll(List<String> names) throws IOException {
    var added = false;
    for (var name : names) {
      added |= add(name);
    }
    return added;
  }

  /** Queues a file, and returns false if it already has a status. */
  public boolean add(String name) throws IOException {
    var isNew = hasNoStatus(name);
    if (isNew) {
      AtomicWriter.at(status().resolve(name + READY)).ownedBy(FileOwner.like(wal())).createEmpty();
    }
    return isNew;
  }

  public void remove(String name) throws IOException {
    Files.deleteIfExists(status().resolve(name + READY));
  }

  /**
   * In this order: the archiver renames the status, and a checkpoint removes the file before it.
   */
  private boolean hasNoStatus(String name) {
    return !has(name, READY) && !has(name, DONE) && Files.exists(wal().resolve(name));
  }

  /** Whether files of earlier timelines wait, although the archive has taken this one's history. */
  public boolean hasInheritedFiles(int timeline, ArchiveBacklog backlog) {
    return has(WalName.history(timeline), DONE)
        && (isInherited(backlog.firstSegment(), timeline) || !backlog.historyFiles().isEmpty());
  }

  /**
   * Takes an inherited file out of the queue if it is probably a duplicate. An {@code
   * archive_command} that refuses to overwrite would fail on it forever, and archive nothing else.
   *
   * <p>The previous primary archived its segments in order, so no duplicate follows an inherited
   * segment that was accepted.
   *
   * @param failed the file that the archiver has repeatedly failed on since its last success
   * @param archived the file of that success
   * @return whether it was taken out
   */
  public boolean skipDuplicate(int timeline, String failed, String archived) throws IOException {
    var followsInherited = SEGMENT.matcher(archived).matches() && isInherited(archived, timeline);
    var isDuplicate =
        isInherited(failed, timeline)
            && has(failed, READY)
            && (HISTORY.matcher(failed).matches()
                || (SEGMENT.matcher(failed).matches() && !followsInherited));
    if (isDuplicate) {
      changeStatus(failed, READY, DONE);
    }
    return isDuplicate;
  }

  private void changeStatus(String name, String from, String to) throws IOException {
    Files.move(
        status().resolve(name + from), status().resolve(name + to), StandardCopyOption.ATOMIC_MOVE);
  }

  private static boolean isInherited(String name, int timeline) {
    return name.compareTo(WalName.history(timeline)) < 0;
  }

  private static String number(String segment) {
    return segment.substring(TIMELINE_DIGITS);
  }

  private boolean has(String name, String suffix) {
    return Files.exists(status().resolve(name + suffix));
  }

  /** Sorted, and without the suffix. */
  private static List<String> names(Path directory, Pattern kind, String suffix)
      throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(it -> String.valueOf(it.getFileName()))
          .filter(it -> it.endsWith(suffix))
          .map(it -> it.substring(0, it.length() - suffix.length()))
          .filter(kind.asMatchPredicate())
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
}
