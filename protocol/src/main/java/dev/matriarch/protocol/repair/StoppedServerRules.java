package dev.matriarch.protocol.repair;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Decides how the WAL of a stopped server is repaired before it starts as a standby.
 *
 * <p>Example: a standby on timeline 1 has lost power. Its last complete record ends at 0/2FFFF00,
 * the next one is cut at the end of that segment, and it has {@code 00000002.history} but no record
 * of timeline 2. It is about to follow a leader whose timeline 3 forks from timeline 1 at
 * 0/2FFFF00. The first repair leaves timeline 2. A second scan finds no WAL after a lost page, so
 * nothing is cleared. The leader will never send the rest of the cut record, so the last repair
 * abandons it. A server that starts fenced gets only the first repair.
 */
public final class StoppedServerRules {
  /** How the server is about to start. */
  public sealed interface Start {
    /** It is fenced, or only replays the archive. */
    record WithoutStreaming() implements Start {}

    /**
     * It has an upstream.
     *
     * @param record describes the upstream's history, if that is known
     */
    record Streaming(Optional<ClusterRecord> record) implements Start {}
  }

  /**
   * The result of one scan of {@code pg_wal}.
   *
   * @param hasWalAfterGap whether valid WAL follows the first unreadable byte
   */
  public record Scanned(WalEnd end, boolean hasWalAfterGap) {}

  private StoppedServerRules() {}

  /**
   * The next repair; empty if the server may start. Setting files aside changes what recovery
   * reads, so the caller scans again after such a repair. Each repair is made at most once.
   *
   * @param first the end of the WAL before any repair
   * @param latest the scan after the repairs in {@code done}
   */
  public static Optional<Repair> next(
      Start start, WalEnd first, Scanned latest, List<Repair> done) {
    for (var repair : Repair.values()) {
      var isPassed = !done.isEmpty() && repair.compareTo(done.getLast()) <= 0;
      if (!isPassed && needs(repair, start, first, latest)) {
        return Optional.of(repair);
      }
    }
    return Optional.empty();
  }

  private static boolean needs(Repair repair, Start start, WalEnd first, Scanned latest) {
    return switch (repair) {
      case LEAVE_UNENTERED_TIMELINES -> !latest.end().unentered().isEmpty();
      case CLEAR_AFTER_GAP -> latest.hasWalAfterGap();
      // Only the first scan has seen the timelines that were left, which may outdate the record.
      case ABANDON_INCOMPLETE_RECORD ->
          start instanceof Start.Streaming(var record)
              && (first.maySkipSegment(record) || latest.end().maySkipSegment(record));
    };
  }

  /**
   * Whether a base backup or rewound data that is not consistent yet needs {@link
   * Repair#ABANDON_INCOMPLETE_RECORD} before it streams. It gets no other repair, because those
   * take WAL away, and none if the upstream's history is not known.
   */
  public static boolean abandonsRecordOfBackup(WalEnd end, ClusterRecord record) {
    return end.maySkipSegment(Optional.of(record));
  }

  /**
   * Whether a crashed primary is recovered by a start as a standby. If its WAL ends before the
   * fork, as in an old snapshot, crash recovery would write a checkpoint where the leader has other
   * WAL.
   */
  public static boolean recoversAsStandby(Position end, Optional<ClusterRecord> record) {
    return record.isPresent() && Divergence.isBeforeFork(end, record.get());
  }

  /**
   * The segments to set aside after a rewind, newest first. pg_rewind can keep the old timeline's
   * segment with the fork. If the source has removed its own segment of that number, recovery would
   * fall back on it, and replay what was just undone.
   *
   * @param segments the names of those in {@code pg_wal}
   * @param timeline of the source
   * @param history of that timeline
   */
  public static List<String> setAsideAfterRewind(
      List<String> segments, int timeline, TimelineHistory history, long segmentBytes) {
    var replaced = new HashSet<Long>();
    var setAside = new ArrayList<String>();
    for (var segment : segments.stream().sorted(Comparator.reverseOrder()).toList()) {
      var written = WalName.timeline(segment);
      var fork = history.forkOf(written);
      if (written != timeline && fork.isEmpty()) {
        continue; // recovery never reads that timeline
      }
      var start = WalName.start(segment, segmentBytes);
      if (fork.isEmpty() || fork.get().bytes() >= start + segmentBytes) {
        replaced.add(start);
      } else if (!replaced.contains(start)) {
        setAside.add(segment);
      }
    }
    return List.copyOf(setAside);
  }
}
