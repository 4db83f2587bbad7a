package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.Procedure;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * A node's part in replacing the cluster's data.
 *
 * @param procedure that this agent is running
 * @param generation the ID of the data that it has put into place
 */
@RecordBuilder
public record Replacement(Optional<Procedure> procedure, Stage stage, Optional<Long> generation)
    implements ReplacementBuilder.With {
  public static final Replacement NONE =
      new Replacement(Optional.empty(), new Stage.Idle(), Optional.empty());

  /** What the node does for the procedure. Each {@code request} is still to be answered. */
  public sealed interface Stage {
    record Idle() implements Stage {}

    record Stopping(long request) implements Stage {}

    /** PostgreSQL stays down until the swap, the end of the procedure or that of the pause. */
    record Stopped() implements Stage {}

    /** The swap waits for the operation in progress, and for an observation. */
    record SwapDue(long request, Optional<String> directory, long generation) implements Stage {}

    record Swapping(long request) implements Stage {}

    /**
     * The change is refused until the new ID was observed, and the last leader's lease has expired.
     *
     * @param nextAt empty while the election decides
     */
    record Proposing(
        long request, RecordChange.Replace change, Duration until, Optional<Duration> nextAt)
        implements Stage {
      public Proposing at(Optional<Duration> next) {
        return new Proposing(request, change, until, next);
      }
    }
  }

  public Replacement in(Stage next) {
    return withStage(next);
  }
}
