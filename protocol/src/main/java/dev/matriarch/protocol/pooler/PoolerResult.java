package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.Endpoint;
import java.util.Optional;

/** The result of a {@link PoolerAction.Work}. */
public sealed interface PoolerResult {
  record Done() implements PoolerResult {}

  /** The target that PgBouncer shows; empty if it has not loaded the agent's file. */
  record Routed(Optional<Endpoint> target) implements PoolerResult {}

  /** The number of logins to PostgreSQL in progress. */
  record Logins(int count) implements PoolerResult {}

  /** The pause is waiting for logins or transactions to end. */
  record Pending() implements PoolerResult {}

  /** An operator has paused PgBouncer. There is no hold file. */
  record PausedByOperator() implements PoolerResult {}

  record Failed(String why) implements PoolerResult {}
}
