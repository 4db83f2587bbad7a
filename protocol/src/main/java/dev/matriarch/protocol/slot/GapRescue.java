package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.time.Duration;
import java.util.List;

/**
 * Decides which retained segments a standby sets aside, to archive them as a former primary does. A
 * new leader's backlog passes the segments that it lacks, and this standby may have the last copy.
 *
 * @param timeline that of the last known leader, or 0
 * @param reportedAt when that leader has reported its gaps at the latest, on a monotonic clock
 * @param last the newest segment that has been set aside, or an empty text
 */
public record GapRescue(int timeline, Duration reportedAt, String last) {
  public static final GapRescue NONE = new GapRescue(0, Duration.ZERO, "");

  /** A new leader may publish its backlog before its gaps. */
  private static final Duration REPORTED_WITHIN = Duration.ofSeconds(15);

  /** The slot's disk limit is applied between two batches. */
  private static final int BATCH = 4;

  /** Before each decision. */
  public GapRescue after(SlotView view, Duration now) {
    int current = view.leader().flatMap(MemberStatus::timeline).orElse(timeline);
    return current == timeline
        ? this
        : new GapRescue(current, current == 1 ? now : now.plus(REPORTED_WITHIN), "");
  }

  public GapRescue withSetAside(String segment) {
    return new GapRescue(timeline, reportedAt, segment);
  }

  /** If false, {@link #due} is empty whatever {@code pg_wal} has. */
  public boolean mayBeDue(SlotView view) {
    return gaps(view).stream().anyMatch(it -> isRetained(it.last(), view));
  }

  /**
   * The segments to set aside now.
   *
   * @param files the names in {@code pg_wal}, sorted
   */
  public List<String> due(SlotView view, List<String> files) {
    var gaps = gaps(view);
    var replayed = view.end().orElse(Lsn.ZERO).bytes();
    return files.stream()
        .filter(it -> WalName.isSegment(it) && SegmentRange.anyContains(gaps, it))
        .filter(it -> isRetained(it, view) && end(it, view) <= replayed)
        .limit(BATCH)
        .toList();
  }

  /** Whether the slot has to wait for this work, although the leader's backlog has moved on. */
  public boolean holdsSlot(List<String> due, Duration now) {
    return !due.isEmpty() || now.compareTo(reportedAt) < 0;
  }

  private static List<SegmentRange> gaps(SlotView view) {
    var repair = view.leader().flatMap(MemberStatus::archiveRepair).orElse(ArchiveRepair.NONE);
    return repair.lacking();
  }

  /** Older segments are a former primary's own, or may be removed at any time. */
  private boolean isRetained(String segment, SlotView view) {
    var from = view.find(ArchiveRetention.SLOT).flatMap(ReplicationSlot::restartLsn);
    return view.space().filter(WalSpace::hasAmpleSpace).isPresent()
        && from.isPresent()
        && segment.compareTo(last) > 0
        && end(segment, view) > from.get().bytes();
  }

  private static long end(String segment, SlotView view) {
    var size = view.space().orElseThrow().segmentBytes();
    return WalName.start(segment, size) + size;
  }
}
