package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * How far the archive continues the backups of one timeline history. PostgreSQL takes a missing
 * segment for the end of the WAL, so only this tells a hole from the end. It reads only file names.
 *
 * @param lastTimeline of the data; later than that of {@code data} if a history file is missing
 * @param firstUnarchived the primary's, if known, from before the archive is listed
 * @param writtenEnd the number after the last segment that the cluster is known to have written,
 *     apart from a primary's current one
 */
public record ArchiveCoverage(
    Stanza stanza,
    WalArchive archive,
    Lineage data,
    int lastTimeline,
    Optional<String> firstUnarchived,
    long writtenEnd) {

  /** Without the positions of a cluster's members. */
  public ArchiveCoverage(
      Stanza stanza,
      WalArchive archive,
      Lineage data,
      int lastTimeline,
      Optional<String> firstUnarchived) {
    this(stanza, archive, data, lastTimeline, firstUnarchived, 0);
  }

  /** What a backup is worth, best first. */
  public enum Status {
    GOOD,
    WAL_MISSING,
    CHECKSUM_ERRORS,
    ABANDONED_TIMELINE,
    OTHER_DATA
  }

  /**
   * Unbroken WAL, from the start of a backup to beyond its end.
   *
   * @param end the number of the first segment that is not archived
   * @param hole the name of that segment, if later WAL exists
   */
  public record Span(Stanza.Backup backup, long end, Optional<String> hole) {}

  /** Empty if the backup's own WAL is incomplete. */
  public Optional<Span> span(Stanza.Backup backup) {
    var end = firstMissing(backup);
    if (end <= data.number(backup.lastSegment())) {
      return Optional.empty();
    }
    var isHole = isPassedByPrimary(end) || end < knownEnd();
    return Optional.of(
        new Span(backup, end, isHole ? Optional.of(data.segment(end)) : Optional.empty()));
  }

  /** A segment after the start of the backup that is neither archived nor waiting for that. */
  public Optional<String> lostSegment(Stanza.Backup backup) {
    var missing = firstMissing(backup);
    return isPassedByPrimary(missing) ? Optional.of(data.segment(missing)) : Optional.empty();
  }

  /** Each from the oldest backup that it continues, oldest first. */
  public List<Span> spans() {
    var spans = new ArrayList<Span>();
    for (var backup : goodBackups()) {
      if (spans.isEmpty() || data.number(backup.firstSegment()) >= spans.getLast().end()) {
        span(backup).ifPresent(spans::add);
      }
    }
    return spans;
  }

  public Status status(Stanza.Backup backup) {
    if (!data.matches(backup.database())) {
      return Status.OTHER_DATA;
    }
    if (!data.contains(backup.lastSegment())) {
      return Status.ABANDONED_TIMELINE;
    }
    if (backup.hasErrors()) {
      return Status.CHECKSUM_ERRORS;
    }
    var own =
        newestFirst(data.number(backup.firstSegment()), data.number(backup.lastSegment()) + 1);
    return own.allMatch(this::isArchived) ? Status.GOOD : Status.WAL_MISSING;
  }

  /** The segments of a span from the end of its backup on, newest first. */
  public Stream<String> segments(Span span) {
    return newestFirst(data.number(span.backup().lastSegment()), span.end());
  }

  /** The archived segments after the oldest good backup, newest first. It skips holes. */
  public Stream<String> segments() {
    var backups = goodBackups();
    if (backups.isEmpty()) {
      return Stream.empty();
    }
    return newestFirst(data.number(backups.getFirst().lastSegment()) + 1, end())
        .filter(this::isArchived);
  }

  /** The first segment after this position that has been written, and is not archived. */
  Optional<String> missingAfter(Lsn position) {
    return LongStream.range(position.bytes() / data.segmentBytes(), end())
        .mapToObj(data::segment)
        .filter(it -> !isArchived(it))
        .findFirst();
  }

  /** The number after the last segment that anything shows to have been written. */
  private long end() {
    return Math.max(
        Math.max(knownEnd(), forkSegment()),
        Math.max(writtenEnd, firstUnarchived.map(data::number).orElse(0L)));
  }

  /** Oldest first. */
  List<Stanza.Backup> goodBackups() {
    return BackupRules.good(stanza, data);
  }

  /** For an operator who accepts damaged pages. */
  ArchiveCoverage allowingDamage() {
    return new ArchiveCoverage(
        stanza.allowingDamage(), archive, data, lastTimeline, firstUnarchived, writtenEnd);
  }

  private long firstMissing(Stanza.Backup backup) {
    var number = data.number(backup.firstSegment());
    while (isArchived(data.segment(number))) {
      number++;
    }
    return number;
  }

  /** The archiver finishes an abandoned branch before it begins the next timeline. */
  private boolean isPassedByPrimary(long number) {
    return firstUnarchived
        .filter(it -> number < data.number(it) && data.segment(number).compareTo(it) < 0)
        .isPresent();
  }

  /** The number after the last segment that the repository shows to have been written. */
  private long knownEnd() {
    var lastSegments =
        Stream.concat(
            archive.timelines().subSet(data.timeline(), true, lastTimeline, true).stream()
                .map(archive::lastSegment),
            goodBackups().stream().map(Stanza.Backup::lastSegment));
    // A new primary archives its history file first, and then what its predecessor has left.
    var fork = firstUnarchived.isPresent() ? 0 : forkSegment();
    return lastSegments.mapToLong(it -> data.number(it) + 1).reduce(fork, Math::max);
  }

  private long forkSegment() {
    var ancestors = data.history().ancestors();
    return ancestors.isEmpty() ? 0 : ancestors.getLast().forkLsn().bytes() / data.segmentBytes();
  }

  private Stream<String> newestFirst(long first, long end) {
    return Stream.iterate(end - 1, it -> it >= first, it -> it - 1).map(data::segment);
  }

  private boolean isArchived(String segment) {
    return archive.archivedAt(segment).isPresent();
  }
}
