package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/**
 * One leadership that began a timeline.
 *
 * @param timeline the new timeline
 * @param fork where it branches from its parent; the winner's position at the election, until the
 *     promotion reports the exact LSN
 * @param at ISO 8601 with zone, by the leader's wall clock; only for display
 * @param reason why the leader was elected
 * @param parent the parent timeline; empty if there is none or it is unknown. It need not be that
 *     of the previous entry, of which the winner may have received nothing
 * @param parentEnd the final end of the parent's WAL, known if its primary had stopped first
 * @param course the failover's timing and outcome; empty until measured, and in old entries
 */
@RecordBuilder
public record HistoryEntry(
    long term,
    int timeline,
    Lsn fork,
    NodeId leader,
    Optional<String> at,
    String reason,
    Optional<Integer> parent,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Lsn> parentEnd,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<FailoverSummary> course)
    implements HistoryEntryBuilder.With {
  /** The reason of an election before which the cluster had no data. */
  public static final String BOOTSTRAP = "a new cluster";

  public static final String PROMOTION = "the standby cluster was promoted";

  /** How the reason of a generation's first election begins. */
  static final String REPLACEMENT = "the data was replaced by that of";

  /** How the reason of a forced election begins. */
  public static final String FORCED = "forced, commits may be lost: ";

  /** Elections need the latest forks, however long their reasons are. */
  private static final int KEPT_MIN = 10;

  /** What an entry and its summary take in a message, without their texts. */
  private static final int FIELDS_BYTES = 136;

  private static final int SUMMARY_BYTES = 200;

  /** With an unknown parent. */
  public HistoryEntry(
      long term, int timeline, Lsn fork, NodeId leader, Optional<String> at, String reason) {
    this(term, timeline, fork, leader, at, reason, Optional.empty());
  }

  /** Without a failover summary. */
  public HistoryEntry(
      long term,
      int timeline,
      Lsn fork,
      NodeId leader,
      Optional<String> at,
      String reason,
      Optional<Integer> parent) {
    this(term, timeline, fork, leader, at, reason, parent, Optional.empty(), Optional.empty());
  }

  @JsonIgnore
  public boolean isBootstrap() {
    return reason.equals(BOOTSTRAP);
  }

  public boolean acceptsLoss() {
    return reason.startsWith(FORCED);
  }

  public boolean beginsGeneration() {
    return reason.startsWith(REPLACEMENT);
  }

  /**
   * The newest entries that fit into this many bytes of a message, and at least {@link #KEPT_MIN}.
   * Reasons and member names have no fixed length.
   */
  static List<HistoryEntry> newest(List<HistoryEntry> entries, int bytes) {
    var kept = 0;
    var left = bytes;
    for (var entry : entries.reversed()) {
      left -= entry.bytesAtMost();
      if (left < 0 && kept >= KEPT_MIN) {
        break;
      }
      kept++;
    }
    return entries.subList(entries.size() - kept, entries.size());
  }

  private int bytesAtMost() {
    var texts = leader.value() + reason + course.map(FailoverSummary::state).orElse("");
    return FIELDS_BYTES
        + texts.chars().map(it -> it < 0x80 ? 1 : 3).sum() // UTF-8
        + (course.isPresent() ? SUMMARY_BYTES : 0);
  }

  public HistoryEntry withFork(Lsn newFork, String newAt) {
    return with().fork(newFork).at(Optional.of(newAt)).build();
  }

  HistoryEntry onTimeline(int newTimeline) {
    return withTimeline(newTimeline);
  }

  public HistoryEntry inTerm(long newTerm) {
    return withTerm(newTerm);
  }

  /** Records that the parent timeline has no WAL beyond the fork. */
  public HistoryEntry endingParent() {
    return withParentEnd(Optional.of(fork));
  }

  public HistoryEntry withSummary(Optional<FailoverSummary> summary) {
    return withCourse(summary);
  }
}
