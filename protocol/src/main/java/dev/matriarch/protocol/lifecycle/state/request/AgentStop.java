package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The progress of the agent's shutdown.
 *
 * @param since the first decision after the request
 * @param mayProceed this standby has left the synchronous set, or has waited long enough; this
 *     leader has prepared its {@link PlannedStop}
 * @param streamed the members that streamed before the shutdown; none does once PostgreSQL is down
 */
public record AgentStop(
    boolean asked, Optional<Duration> since, boolean mayProceed, Set<NodeId> streamed) {
  public static final AgentStop NOT_ASKED = new AgentStop(false, Optional.empty(), false, Set.of());

  /** A {@code before_stop} script that hangs after a long checkpoint leaves the shutdown this. */
  private static final Duration SHUTDOWN_AT_LEAST = Duration.ofSeconds(10);

  /** For an immediate shutdown and the release of the lease. */
  private static final Duration AFTER_SHUTDOWN = Duration.ofSeconds(15);

  /** The wait for the checkpoint that leaves the shutdown all of {@code pg_ctl_timeout}. */
  public static final Duration SHORT_CHECKPOINT = Duration.ofSeconds(30);

  /**
   * How long after the request the shutdown of a primary becomes an immediate one, at the latest.
   */
  public static Duration shutdownLimit(Duration pgCtlTimeout) {
    return Collections.max(
            List.of(
                PlannedStop.Cause.AGENT_STOP.checkpointLimit(),
                SHORT_CHECKPOINT.plus(pgCtlTimeout)))
        .plus(SHUTDOWN_AT_LEAST);
  }

  /**
   * How long after the request the agent exits, whatever the state of PostgreSQL. With the default
   * {@code pg_ctl_timeout} this must be less than the unit's {@code TimeoutStopSec}.
   */
  public static Duration exitLimit(Duration pgCtlTimeout) {
    return shutdownLimit(pgCtlTimeout).plus(AFTER_SHUTDOWN);
  }
}
