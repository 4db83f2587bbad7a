package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * The progress of the agent's shutdown.
 *
 * @param since the first decision after the request
 * @param mayProceed this standby has left the synchronous set, or has waited long enough
 * @param streamed the members that streamed before the request; none does once PostgreSQL is down
 */
public record AgentStop(
    boolean asked, Optional<Duration> since, boolean mayProceed, Set<NodeId> streamed) {
  public static final AgentStop NOT_ASKED = new AgentStop(false, Optional.empty(), false, Set.of());
}
