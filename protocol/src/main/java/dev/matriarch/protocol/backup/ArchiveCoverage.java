package dev.matriarch.protocol.backup;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds which backups of one timeline history can be recovered, and how far. It reads only file
 * names.
 */
public final class ArchiveCoverage {
  /** What a backup is worth, best first. */
  public enum Status {
    GOOD,
    WAL_MISSING,
    CHECKSUM_ERRORS,
    ABANDONED_TIMELINE,
    OTHER_DATA
  }

  /**
   * Unbroken WAL, from the oldest backup that it continues.
   *
   * @param end the number of the first segment that is not archived
   * @param hole the name of that segment, if later WAL exists
   */
  public record Span(Stanza.Backup backup, long end, Optional<String> hole) {}

  private final Lineage data;
  private final Function<String, Set<String>> archived;
  private final List<Span> spans = new ArrayList<>();
  private String listed = "";
  private Set<String> files = Set.of();

  /**
   * @param firstUnarchived the primary's, from before the archive is listed
   * @param archived the WAL file names in a directory of the archive
   */
  public ArchiveCoverage(
      Stanza stanza,
      Lineage data,
      Optional<String> firstUnarchived,
      Function<String, Set<String>> archived) {
    this.data = data;
    this.archived = archived;
    var backups =
        stanza.backups().stream()
            .filter(it -> defect(it).isEmpty())
            .sorted(Comparator.comparing(Stanza.Backup::firstSegment))
            .toList();
    var end = 0L;
    for (var backup : backups) {
      if (data.number(backup.firstSegment()) < end) {
        continue;
      }
      end = data.number(backup.firstSegment());
      while (isArchived(data.segment(end))) {
        end++;
      }
      var missing = data.segment(end);
      var isHole =
          backups.getLast().lastSegment().compareTo(missing) >= 0
              || firstUnarchived
                  .map(it -> data.number(it) > data.number(missing))
                  .orElseGet(() -> files.stream().anyMatch(it -> it.compareTo(missing) > 0));
      if (end > data.number(backup.lastSegment())) {
        spans.add(new Span(backup, end, Optional.of(missing).filter(_ -> isHole)));
      }
    }
  }

  /** Oldest first. */
  public List<Span> spans() {
    return List.copyOf(spans);
  }

  public Status status(Stanza.Backup backup) {
    var hasWal =
        spans.stream()
            .anyMatch(it ->
                it.backup().firstSegment().compareTo(backup.firstSegment()) <= 0
                    && data.number(backup.lastSegment()) < it.end());
    return defect(backup).orElse(hasWal ? Status.GOOD : Status.WAL_MISSING);
  }

  /** The names of a span's segments, newest first. */
  public Stream<String> segments(Span span) {
    var first = data.number(span.backup().lastSegment());
    return Stream.iterate(span.end() - 1, it -> it >= first, it -> it - 1).map(data::segment);
  }

  private Optional<Status> defect(Stanza.Backup backup) {
    if (!data.matches(backup.database())) {
      return Optional.of(Status.OTHER_DATA);
    }
    if (!data.contains(backup.lastSegment())) {
      return Optional.of(Status.ABANDONED_TIMELINE);
    }
    return Optional.of(Status.CHECKSUM_ERRORS).filter(_ -> backup.hasErrors());
  }

  private boolean isArchived(String segment) {
    var directory = segment.substring(0, BackupRules.DIRECTORY_DIGITS);
    if (!directory.equals(listed)) {
      listed = directory;
      files = archived.apply(directory);
    }
    return files.contains(segment);
  }
}
