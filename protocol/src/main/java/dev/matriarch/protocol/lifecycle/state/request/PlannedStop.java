package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.postgres.Outcome;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The preparation for a stop of the leader's primary, until the request that needs it has ended.
 *
 * @param checkpoint the one that runs while clients still write; empty until it has ended
 * @param checkpointUntil when the wait for the checkpoint ends
 * @param transactions the old ones that were last found, oldest first
 * @param drainedAt when the load balancers will have stopped sending new sessions; empty while the
 *     primary still takes them
 */
@RecordBuilder
public record PlannedStop(
    Cause cause,
    Optional<Outcome> checkpoint,
    Duration checkpointUntil,
    List<OpenTransaction> transactions,
    Optional<Duration> drainedAt)
    implements PlannedStopBuilder.With {
  public static final Outcome.Failed LATE_CHECKPOINT =
      new Outcome.Failed("the checkpoint before the shutdown has not completed in time");

  /** The request that needs the stop. */
  public enum Cause {
    /** It can be refused and has no deadline, so it need not risk a long shutdown checkpoint. */
    SWITCHOVER(Duration.ofMinutes(5)),
    RESTART(Duration.ofSeconds(90)),
    UPGRADE(Duration.ofSeconds(30)),
    /** As long as the agent's time to exit allows; see {@link AgentStop#shutdownLimit}. */
    AGENT_STOP(Duration.ofSeconds(90));

    private final Duration checkpointLimit;

    Cause(Duration checkpointLimit) {
      this.checkpointLimit = checkpointLimit;
    }

    /** How long the checkpoint is waited for. The shutdown waits for the rest, without clients. */
    public Duration checkpointLimit() {
      return checkpointLimit;
    }
  }

  public PlannedStop with(Outcome ended) {
    return withCheckpoint(Optional.of(ended));
  }

  public PlannedStop with(List<OpenTransaction> oldest) {
    return withTransactions(oldest);
  }

  /** Continues for another request, which waits for the checkpoint at most until {@code end}. */
  public PlannedStop takenOver(Cause other, Duration end) {
    var until = end.compareTo(checkpointUntil) < 0 ? end : checkpointUntil;
    return with().cause(other).checkpointUntil(until).build();
  }
}
