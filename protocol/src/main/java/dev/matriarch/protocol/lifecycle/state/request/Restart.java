package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.node.state.Operation;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * An operator's restart of PostgreSQL, until it is answered.
 *
 * @param startedBefore the start time of the server that is being replaced
 * @param isHeldBack it waits for PgBouncer to be paused
 * @param failed the last operation that failed since the request
 */
public record Restart(
    long id,
    Duration askedAt,
    Duration until,
    Optional<Instant> startedBefore,
    boolean isHeldBack,
    Optional<Operation> failed) {
  public Restart failed(Operation operation) {
    return new Restart(id, askedAt, until, startedBefore, isHeldBack, Optional.of(operation));
  }

  public Restart begun() {
    return new Restart(id, askedAt, until, startedBefore, false, failed);
  }
}
