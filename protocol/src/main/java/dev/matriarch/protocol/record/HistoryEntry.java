package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.Optional;

/**
 * One leadership that began a timeline.
 *
 * @param timeline the timeline that begins here
 * @param fork where it leaves its parent; what the winner held when it was elected, until the
 *     promotion tells exactly
 * @param at ISO 8601 with zone, by the leader's wall clock; for people only
 * @param reason why the leader was elected
 * @param parent the timeline that was left; absent: none, or not known. It need not be the one
 *     before: a winner may not have received anything of that.
 * @param parentEnd the end of all that there is of the parent, as who wrote it had stopped before;
 *     absent: not known
 * @param course how the fail-over went; absent until that is known, and for the older ones
 */
public record HistoryEntry(
    long term,
    int timeline,
    Lsn fork,
    NodeId leader,
    Optional<String> at,
    String reason,
    Optional<Integer> parent,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Lsn> parentEnd,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<FailoverSummary> course) {
  /** The reason of an election before which the cluster had no data. */
  public static final String BOOTSTRAP = "a new cluster";

  public static final String PROMOTION = "the standby cluster was promoted";

  /** How the reason of a generation's first election begins. */
  static final String REPLACEMENT = "the data was replaced by that of";

  /** With an unknown parent. */
  public HistoryEntry(
      long term, int timeline, Lsn fork, NodeId leader, Optional<String> at, String reason) {
    this(term, timeline, fork, leader, at, reason, Optional.empty());
  }

  /** Before its course is known. */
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

  public boolean beginsGeneration() {
    return reason.startsWith(REPLACEMENT);
  }

  public HistoryEntry withFork(Lsn newFork, String newAt) {
    return new HistoryEntry(
        term, timeline, newFork, leader, Optional.of(newAt), reason, parent, parentEnd, course);
  }

  HistoryEntry onTimeline(int newTimeline) {
    return new HistoryEntry(term, newTimeline, fork, leader, at, reason, parent, parentEnd, course);
  }

  public HistoryEntry inTerm(long newTerm) {
    return new HistoryEntry(newTerm, timeline, fork, leader, at, reason, parent, parentEnd, course);
  }

  /** The winner held all that there is of the parent. */
  public HistoryEntry endingParent() {
    return new HistoryEntry(
        term, timeline, fork, leader, at, reason, parent, Optional.of(fork), course);
  }

  public HistoryEntry withCourse(Optional<FailoverSummary> newCourse) {
    return new HistoryEntry(term, timeline, fork, leader, at, reason, parent, parentEnd, newCourse);
  }
}
