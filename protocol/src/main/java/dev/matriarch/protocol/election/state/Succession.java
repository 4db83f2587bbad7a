package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Version;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * A switchover in progress: the leader has stopped its PostgreSQL and named a successor.
 *
 * <p>The successor campaigns at once. If it fails, the old leader is next because it has all WAL,
 * and then the others. Each node applies this order by itself. It is only a preference: safety does
 * not depend on it, and no node waits longer than {@link #campaignDelay} for one that is down.
 *
 * @param walEnd the end of the old leader's WAL; empty if unknown
 * @param finalVersion the old leader's final record; empty if a newer one may exist
 * @param at when this node learned of the switchover, or last heard that the successor is still
 *     saving its record
 * @param started whether this node is the successor and has begun to take over
 */
@RecordBuilder
public record Succession(
    NodeId from,
    NodeId successor,
    Optional<Position> walEnd,
    Optional<Version> finalVersion,
    Duration at,
    boolean started)
    implements SuccessionBuilder.With {

  /** How long after {@code at} the node may campaign. */
  public Duration campaignDelay(NodeId node, ElectionTiming timing) {
    if (node.equals(successor)) {
      return Duration.ZERO;
    }
    return node.equals(from)
        ? timing.rankStep().multipliedBy(4)
        : timing.roundTimeout().multipliedBy(2);
  }

  /** Makes the old leader the successor, on a successor that has found that it lacks WAL. */
  public Succession declined() {
    return with().successor(from).finalVersion(Optional.empty()).started(false).build();
  }

  public Succession renewedAt(Duration now) {
    return withAt(now);
  }

  public Succession asStarted() {
    return withStarted(true);
  }

  /** The timeout of the successor's prepare phase, which allows for a slow fence. */
  public static Duration prepareTimeout(ElectionTiming timing) {
    return timing.roundTimeout().multipliedBy(2);
  }

  /** How long {@code node} backs off after it has received the successor's Prepare. */
  public Duration backOffFor(NodeId node, ElectionTiming timing) {
    return node.equals(from)
        ? prepareTimeout(timing)
        : prepareTimeout(timing).plus(timing.roundTimeout());
  }

  /** Until when a successor that seems to lack WAL waits for a newer position. */
  public Duration walDeadline(ElectionTiming timing) {
    return at.plus(timing.rankStep());
  }
}
