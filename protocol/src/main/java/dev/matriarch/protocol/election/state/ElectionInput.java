package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.Optional;

/** An event for the election machine. {@code now} is the host's monotonic clock. */
public sealed interface ElectionInput {
  Duration now();

  /** Time has passed. {@code jitter} is random, up to one rank step. */
  record Tick(Duration now, Duration jitter) implements ElectionInput {}

  record Received(Duration now, ElectionMessage message, Duration jitter)
      implements ElectionInput {}

  record LocalChanged(Duration now, LocalPostgres local) implements ElectionInput {}

  /** A probe of the leader's host, which was started at {@code startedAt}, has an answer. */
  record Probed(Duration now, NodeId host, Duration startedAt, Evidence found)
      implements ElectionInput {}

  /** A request to change the record; the outcome is an {@link ElectionEffect.Decided}. */
  record Propose(Duration now, long id, RecordChange change) implements ElectionInput {}

  /**
   * A forced failover to this node, which may lose commits that only other nodes have. It is
   * ignored while there is a leader.
   *
   * @param reason for the history
   * @param fetches whether the node first fetches the WAL of the voters that answer
   */
  record Force(Duration now, String reason, boolean fetches) implements ElectionInput {}

  /**
   * The local PostgreSQL has stopped, and the leader is to release its lease.
   *
   * @param walEnd the end of its WAL after a clean shutdown; empty if unknown
   * @param failure the failure that makes the leader step down; empty if there is none
   * @param plannedReason the reason for a planned step-down, for the history
   * @param stopTook how long PostgreSQL took to stop, for the history; empty if unknown
   */
  record StepDown(
      Duration now,
      Optional<NodeId> successor,
      Optional<Position> walEnd,
      Optional<String> failure,
      Optional<String> plannedReason,
      Optional<Duration> stopTook,
      Duration jitter)
      implements ElectionInput {}

  /**
   * The leader is to let its lease expire. It cannot release the lease, because its PostgreSQL
   * neither works nor stops.
   */
  record Resign(Duration now) implements ElectionInput {}
}
