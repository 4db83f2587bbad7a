package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.pooler.Hold;
import java.util.Optional;

/**
 * What the state of the cluster requires of a member's PgBouncer.
 *
 * @param primary present while the leader runs as primary
 * @param hold the leader's
 * @param isAbandoned this agent is stopping, and no member is left to become the primary
 */
public record PoolerGoal(Optional<Endpoint> primary, Optional<Hold> hold, boolean isAbandoned) {
  public static final PoolerGoal NONE = new PoolerGoal(Optional.empty(), Optional.empty(), false);
}
