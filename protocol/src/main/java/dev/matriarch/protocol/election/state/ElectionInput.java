package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.Optional;

/** What happens to a node. {@code now} is the host's monotonic clock. */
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

  /** Somebody wants the record changed; the outcome is an {@link ElectionEffect.Decided}. */
  record Propose(Duration now, long id, RecordChange change) implements ElectionInput {}

  /**
   * An operator makes this node the leader, and accepts that commits are lost which only others
   * hold. Nothing happens while a leader is heard.
   *
   * @param reason for the history
   */
  record Force(Duration now, String reason) implements ElectionInput {}

  /**
   * The own PostgreSQL has stopped, and the lease shall go.
   *
   * @param upTo the end of its WAL, after an orderly shutdown; absent: not known
   * @param because what made the leader go, for the history; absent: nothing wrong
   * @param occasion what it goes for although nothing is wrong, for the history
   * @param stopTook how long PostgreSQL was being stopped, for the history; absent: not known
   */
  record GiveUp(
      Duration now,
      Optional<NodeId> successor,
      Optional<Position> upTo,
      Optional<String> because,
      Optional<String> occasion,
      Optional<Duration> stopTook,
      Duration jitter)
      implements ElectionInput {}

  /**
   * The own PostgreSQL can neither serve nor be ended, so the lease cannot be released; it shall
   * not be renewed any more.
   */
  record Resign(Duration now) implements ElectionInput {}
}
