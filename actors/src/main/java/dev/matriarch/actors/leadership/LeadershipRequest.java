package dev.matriarch.actors.leadership;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** A message to the actor that decides on leadership, with the built-in election or with etcd. */
public sealed interface LeadershipRequest {
  /** Reports a change of the local PostgreSQL. */
  record Report(LocalPostgres local) implements LeadershipRequest {}

  /** Proposes a change of the cluster record. */
  record Change(RecordChange change, ActorRef<ElectionEffect.Verdict> replyTo)
      implements LeadershipRequest {}

  /**
   * Releases the leader lease, after PostgreSQL has stopped.
   *
   * @param upTo the end of the WAL, after a clean shutdown
   * @param because the failure that made the leader step down, for the history
   * @param occasion why a healthy leader steps down, for the history
   * @param stopTook how long the shutdown took, if known
   */
  record GiveUp(
      Optional<NodeId> successor,
      Optional<Position> upTo,
      Optional<String> because,
      Optional<String> occasion,
      Optional<Duration> stopTook)
      implements LeadershipRequest {}

  /** Lets the lease expire, because PostgreSQL cannot be stopped. */
  record Resign() implements LeadershipRequest {}

  /** Makes this member the leader even if commits are lost. Ignored while there is a leader. */
  record Force(String reason, boolean fetches) implements LeadershipRequest {}
}
