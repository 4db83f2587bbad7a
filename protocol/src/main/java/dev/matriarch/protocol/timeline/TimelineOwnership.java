package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * Detects a data directory that has run as a primary outside the cluster's control.
 *
 * <p>A standby that is started without {@code standby.signal} continues the leader's timeline. A
 * manually promoted one gets the same timeline ID that the cluster record assigns to the next
 * winner. In both cases neither the ID nor the history distinguishes its WAL from the leader's. The
 * node would pass for a valid standby, or even win an election with WAL that no other member has.
 * The only evidence is that its control file shows a primary on a timeline that it did not lead.
 * Such data reports no position, and is cloned, never rewound. A timeline that the node was elected
 * for is its own even if an operator promotes it.
 *
 * <p>The check must run before the directory is started as a standby, which erases the evidence.
 * The result is stored on disk, because the voter state file with the record may be lost. The data
 * directory holds the timeline of the agent's last promotion: an outdated voter state file does not
 * know it, and must not cause good data to be replaced.
 *
 * <p>For example, an operator promotes c from timeline 7 to 8, and the cluster later elects b for
 * timeline 8. If c has written more, its 8/900 would beat the 8/600 of b. But the record gave
 * timeline 8 to b, so c reports no position.
 */
public final class TimelineOwnership {
  /** In place of the timeline of the last promotion, for data that has only been a standby. */
  public static final int NEVER_PROMOTED = 0;

  private TimelineOwnership() {}

  /**
   * Whether the local data was entitled to be a primary on {@code timeline}. Another cluster's data
   * is not judged.
   *
   * @param identifier the system identifier of the data
   * @param promotedTo the timeline of the agent's last promotion, as stored in the data directory,
   *     or {@link #NEVER_PROMOTED}; empty if this agent has never run the data as a standby
   * @param known the newest record stored at this node
   */
  public static boolean isAssigned(
      NodeId self,
      String identifier,
      int timeline,
      Optional<Integer> promotedTo,
      Optional<ClusterRecord> known) {
    if (known.isEmpty()) {
      return true;
    }
    var record = known.get();
    if (record.awaitsFirstLeader()) {
      return timeline <= record.timeline();
    }
    if (promotedTo.equals(Optional.of(timeline)) || hasLed(self, timeline, record)) {
      return true;
    }
    if (record.systemIdentifier().isEmpty()) {
      // initdb begins timeline 1, whichever timeline its member was elected for.
      return timeline == 1 || !isInHistory(timeline, record);
    }
    if (!record.systemIdentifier().get().equals(identifier)) {
      return true;
    }
    // The record does not name the leaders before an adoption, nor with etcd that of timeline 1.
    // Their data has been a primary ever since the agent found or created it.
    return !isInHistory(timeline, record) && !namesLeader(timeline, record) && promotedTo.isEmpty();
  }

  /**
   * Whether the agent stores {@link #NEVER_PROMOTED}. The note of a promotion stays. The control
   * file must show a standby first, or a former primary whose start failed would pass for a manual
   * one.
   *
   * @param promotedTo as in {@link #isAssigned}
   * @param runsAsStandby whether the control file says "in archive recovery"
   */
  public static boolean notesNeverPromoted(Optional<Integer> promotedTo, boolean runsAsStandby) {
    return promotedTo.isEmpty() && runsAsStandby;
  }

  private static boolean hasLed(NodeId self, int timeline, ClusterRecord record) {
    return (timeline == record.timeline() && record.elected().equals(Optional.of(self)))
        || record.history().stream()
            .anyMatch(it -> it.timeline() == timeline && it.leader().equals(self));
  }

  /** Whether the history reaches back far enough to name any leader of this timeline. */
  private static boolean isInHistory(int timeline, ClusterRecord record) {
    return !record.history().isEmpty() && record.history().getFirst().timeline() <= timeline;
  }

  /**
   * Whether the record names the leader of this timeline. With etcd, only a current leader counts:
   * a Patroni member may have held the key last, and failed before its promotion.
   */
  private static boolean namesLeader(int timeline, ClusterRecord record) {
    return timeline == record.timeline()
        && (record.reservesTimelines() ? record.elected() : record.leader()).isPresent();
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
