package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.Endpoint;
import java.time.Duration;
import java.util.Optional;

/** The next thing to do with one PgBouncer process. */
public sealed interface PoolerAction {
  /** Nothing before this time, unless the goal changes. */
  record Wait(Duration until) implements PoolerAction {}

  /** Work that ends with a {@link PoolerResult}. */
  sealed interface Work extends PoolerAction {}

  /** Make this the target by the {@link ReloadRules}. Without a primary, only read the target. */
  record Route(Optional<Endpoint> primary) implements Work {}

  /** End the connections that remain to the previous target. */
  record Evict() implements Work {}

  /** Write the hold file, and start the script that resumes at the deadline if the agent cannot. */
  record Prepare(long hold, Duration deadline) implements Work {}

  /** Remove the hold file; no {@code PAUSE} was sent. */
  record Withdraw() implements Work {}

  record CountLogins() implements Work {}

  /** Send {@code PAUSE} unless it is pending, and wait a moment for the answer. */
  record Pause() implements Work {}

  /** Send {@code RESUME}, and remove the hold file. */
  record Resume() implements Work {}
}
