package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;

/**
 * Detects a data directory that was promoted outside the cluster's control.
 *
 * <p>A manually promoted standby gets the same timeline ID that the cluster record assigns to the
 * next winner. If both fork at the same position, neither the ID nor the history distinguishes
 * their WAL. The node would pass for a valid standby, or even win an election with WAL that no
 * other member has. The only evidence is that its control file shows a primary, while the record
 * names another leader for that timeline, or none. Such data reports no position, and is cloned,
 * never rewound. A timeline that the node was elected for is its own even if an operator promotes
 * it. Timeline 1 comes from initdb, never from a promotion.
 *
 * <p>The check must run before the directory is started as a standby, which erases the evidence.
 * The result is stored in the data directory, because the voter state file with the record may be
 * lost. So is the timeline of the agent's last promotion: an outdated voter state file does not
 * know it, and must not cause good data to be replaced.
 */
public final class TimelineOwnership {
  private TimelineOwnership() {}

  /**
   * Whether the cluster assigned {@code timeline}, on which the local data was primary, to {@code
   * self}.
   *
   * @param promotedTo the timeline of the agent's last promotion, as stored in the data directory
   * @param history from the newest local cluster record; if it is empty, any timeline is accepted
   */
  public static boolean isAssigned(
      NodeId self, int timeline, Optional<Integer> promotedTo, List<HistoryEntry> history) {
    return timeline == 1
        || promotedTo.equals(Optional.of(timeline))
        || history.isEmpty()
        || history.getFirst().timeline() > timeline
        || history.stream().anyMatch(it -> it.timeline() == timeline && it.leader().equals(self));
  }

  /** As above, by the newest record stored at this node. New data has no history yet. */
  public static boolean isAssigned(
      NodeId self, int timeline, Optional<Integer> promotedTo, Optional<ClusterRecord> known) {
    return known
        .filter(ClusterRecord::awaitsFirstLeader)
        .map(it -> timeline <= it.timeline())
        .orElseGet(() ->
            isAssigned(
                self, timeline, promotedTo, known.map(ClusterRecord::history).orElse(List.of())));
  }

  /**
   * Whether the data in the data directory may still be started as the primary of {@code decided}.
   * If the cluster is resumed just after other data was moved there, the agent decides on an
   * observation of the old data.
   */
  public static boolean mayStart(
      int decided, String identifier, int timeline, Optional<ClusterRecord> known) {
    return timeline <= decided
        && known.flatMap(ClusterRecord::systemIdentifier).orElse(identifier).equals(identifier);
  }

  /**
   * Whether an operator has provided this data, which is often on a timeline that no leader was
   * elected for. This holds from the proposal on: the pause ends with it, and the data must not be
   * moved aside then.
   *
   * @param id the generation ID in the directory
   * @param proposed the ID that this agent is proposing
   */
  public static boolean isAccepted(
      long id, int timeline, Optional<Long> proposed, Optional<ClusterRecord> known) {
    var isProposed =
        known.filter(ClusterRecord::isPaused).isPresent() && proposed.equals(Optional.of(id));
    return isProposed
        || known
            .flatMap(ClusterRecord::generation)
            .filter(it -> it.id() == id && timeline <= it.lastTimeline())
            .isPresent();
  }
}
