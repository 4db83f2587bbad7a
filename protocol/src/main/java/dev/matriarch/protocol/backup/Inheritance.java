package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which WAL segments a server has to archive as the primary. It does not matter how they
 * have arrived: the status of a standby's file says nothing about the archive.
 *
 * <p>Example: a standby has segments 3 to 6 of timeline 2, all marked as archived, and segment 3 of
 * timeline 1, in which timeline 2 forks. Its primary had published segment 5 as the oldest
 * unarchived one. Segments 3 and 4 are then archived, and 5 and 6 are due, so they lose their mark
 * before the promotion. The segment of timeline 1 is abandoned. Without the primary's report, 3 and
 * 4 would be due as well.
 *
 * @param backlog of the previous primary; empty if it is not known
 * @param timeline that the server is on
 * @param history of that timeline
 */
public record Inheritance(
    Optional<ArchiveBacklog> backlog, int timeline, TimelineHistory history, long segmentBytes) {

  private enum Verdict {
    /** The previous primary has published a later position. */
    ARCHIVED,
    /**
     * No recovery of this history reads the file. It differs between members, and the next timeline
     * has its valid part.
     */
    ABANDONED,
    /** It has to be archived once it is complete. */
    DUE
  }

  /**
   * The changes of {@code archive_status} before a promotion.
   *
   * @param unmark the files that lose their mark as archived, so that no checkpoint removes them
   * @param mark the segments that are marked as archived, so that no checkpoint queues them
   */
  public record TakeOver(List<String> unmark, List<String> mark) {}

  /**
   * Decides what a standby takes over from the previous primary.
   *
   * @param segments those in {@code pg_wal}
   * @param marked the files that are marked as archived
   */
  public TakeOver takeOver(List<String> segments, Set<String> marked) {
    var unmark = new ArrayList<String>();
    var mark = new ArrayList<String>();
    for (var segment : segments) {
      var isDue = of(segment) == Verdict.DUE;
      if (isDue && marked.contains(segment)) {
        unmark.add(segment);
      } else if (!isDue && !marked.contains(segment)) {
        mark.add(segment);
      }
    }
    marked.stream()
        .filter(it -> WalName.isHistory(it) && includesHistoryFile(it))
        .sorted()
        .forEach(unmark::add);
    return new TakeOver(List.copyOf(unmark), List.copyOf(mark));
  }

  /**
   * The complete segments that a primary still has to archive.
   *
   * @param current the segment that it is writing
   */
  public List<String> unarchived(List<String> segments, Set<String> marked, String current) {
    return segments.stream()
        .filter(it -> it.compareTo(current) < 0 && !marked.contains(it) && of(it) == Verdict.DUE)
        .toList();
  }

  /** The segments of earlier timelines that a primary still has to archive. */
  public List<String> inherited(List<String> segments, Set<String> marked) {
    return unarchived(segments, marked, WalName.segment(timeline, 0, segmentBytes));
  }

  /**
   * The history files that a primary may queue, among them those of skipped timeline numbers: a
   * recovery looks for the latest timeline number by number, and stops at the first missing file.
   * The current one goes first, so that no possible duplicate delays it.
   */
  public static List<String> historyFilesToQueue(
      List<String> files, int timeline, boolean isCurrentArchived) {
    var current = WalName.history(timeline);
    return files.stream()
        .filter(it -> it.equals(current) || (isCurrentArchived && it.compareTo(current) < 0))
        .toList();
  }

  private Verdict of(String segment) {
    var lastByte = new Lsn(WalName.start(segment, segmentBytes) + segmentBytes - 1);
    var written = WalName.timeline(segment);
    if (written <= timeline && written != history.ancestorAt(lastByte).orElse(timeline)) {
      return Verdict.ABANDONED;
    }
    return backlog.isPresent() && passes(backlog.get().firstSegment(), segment)
        ? Verdict.ARCHIVED
        : Verdict.DUE;
  }

  /** A position on a timeline that this server has never followed says nothing about its WAL. */
  private boolean passes(String position, String segment) {
    var published = WalName.timeline(position);
    return (published == timeline || history.forkOf(published).isPresent())
        && segment.compareTo(position) < 0;
  }

  private boolean includesHistoryFile(String name) {
    return backlog.isEmpty() || backlog.get().historyFiles().contains(name);
  }
}
