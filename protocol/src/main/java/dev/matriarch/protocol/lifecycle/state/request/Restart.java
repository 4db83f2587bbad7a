package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.node.state.Operation;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * An operator's restart of PostgreSQL, until it is answered.
 *
 * @param since the request, and later the end of the preparation
 * @param startedBefore the start time of the server that is being replaced
 * @param isHeldBack it waits for the preparation of a {@link PlannedStop}
 * @param failed the last operation that failed since the request
 */
@RecordBuilder
public record Restart(
    long id,
    Duration since,
    Duration until,
    Optional<Instant> startedBefore,
    boolean isHeldBack,
    Optional<Operation> failed)
    implements RestartBuilder.With {
  public Restart failed(Operation operation) {
    return withFailed(Optional.of(operation));
  }

  public Restart begun(Duration now) {
    return with().since(now).isHeldBack(false).build();
  }
}
