package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;

/**
 * Whether a data directory was primary on a timeline that the record gave to its node.
 *
 * <p>PostgreSQL numbers timelines by itself. Whoever promotes a standby by hand gets the number
 * that the record gives to the next winner, and then neither the number nor, if both forked at one
 * place, the history tells the two logs apart: the node would be taken for one that follows, or
 * even win with WAL that nobody else ever saw. What does tell them apart is that the directory was
 * primary, by its control file, and that the record names another leader for that timeline, or
 * none. Such data count for nothing: their position is not told, and they are cloned anew, never
 * rewound. A number that the node was elected for and had not used yet is its own also when a
 * person uses it. Timeline 1 comes from initdb and never from a promotion. It has to be asked
 * before the directory is started as a standby, which wipes out the evidence; and what was found
 * belongs into the directory, for the store that holds the record may be lost. So does the timeline
 * of the last promotion on the cluster's behalf: a store that comes back from earlier does not know
 * of it, and good data must not be given away for that.
 */
public final class TimelineOwnership {
  private TimelineOwnership() {}

  /**
   * Whether {@code timeline}, on which the directory of {@code self} was primary, is its own.
   *
   * @param promotedTo the timeline of its last promotion for the cluster, as the directory tells
   * @param history of the newest record stored at this node; empty: nothing can be said against it
   */
  public static boolean isGiven(
      NodeId self, int timeline, Optional<Integer> promotedTo, List<HistoryEntry> history) {
    return timeline == 1
        || promotedTo.equals(Optional.of(timeline))
        || history.isEmpty()
        || history.getFirst().timeline() > timeline
        || history.stream().anyMatch(it -> it.timeline() == timeline && it.leader().equals(self));
  }

  /** As above, by the newest record stored at this node. New data has no history yet. */
  public static boolean isGiven(
      NodeId self, int timeline, Optional<Integer> promotedTo, Optional<ClusterRecord> known) {
    return known
        .filter(ClusterRecord::awaitsFirstLeader)
        .map(it -> timeline <= it.timeline())
        .orElseGet(() ->
            isGiven(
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
