package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.Optional;

/**
 * A leader has stopped its PostgreSQL, and has said who is to lead next.
 *
 * <p>Whoever knows of it stands in this order: the successor at once; the old leader, which holds
 * everything, once the successor has had its time; the others a while later. The order is a
 * preference, kept by each node for itself. Nothing is safe because of it, and nobody waits for a
 * node that is gone for longer than {@link #turnOf}.
 *
 * @param upTo the end of the old leader's WAL; absent: not known
 * @param last the record that the successor goes on from; absent: there may be a newer one
 * @param at when this node learned of it, or last heard that the successor is still at work
 * @param taken this node is the successor, and has stood
 */
public record HandOver(
    NodeId from,
    NodeId successor,
    Optional<Position> upTo,
    Optional<Version> last,
    Duration at,
    boolean taken) {

  /** How long after it {@code node} may stand. */
  public Duration turnOf(NodeId node, ElectionTiming timing) {
    if (node.equals(successor)) {
      return Duration.ZERO;
    }
    return node.equals(from)
        ? timing.rankStep().multipliedBy(4)
        : timing.roundTimeout().multipliedBy(2);
  }

  /** As the successor sees it once it knows that it lacks WAL: the old leader is to lead again. */
  public HandOver declined() {
    return new HandOver(from, from, upTo, Optional.empty(), at, false);
  }

  public HandOver renewedAt(Duration now) {
    return new HandOver(from, successor, upTo, last, now, taken);
  }

  public HandOver asTaken() {
    return new HandOver(from, successor, upTo, last, at, true);
  }

  /** How long a successor that stands may take, also where its fence takes long. */
  public static Duration round(ElectionTiming timing) {
    return timing.roundTimeout().multipliedBy(2);
  }

  /** How long {@code node}, which has heard the successor stand, gives it. */
  public Duration roundFor(NodeId node, ElectionTiming timing) {
    return node.equals(from) ? round(timing) : round(timing).plus(timing.roundTimeout());
  }

  /** Until when a successor that lacks WAL waits for another look at what it has. */
  public Duration lookedAgainBy(ElectionTiming timing) {
    return at.plus(timing.rankStep());
  }
}
