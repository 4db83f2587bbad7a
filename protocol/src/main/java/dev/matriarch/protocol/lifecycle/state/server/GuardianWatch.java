package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;
import java.util.Optional;

/**
 * The progress of giving a running server a guardian.
 *
 * @param due whether to check for a missing guardian before the next decision
 * @param unguardedSince since when the leader's primary has run without protection
 * @param stopping whether it is being stopped for that reason
 */
public record GuardianWatch(
    boolean due, boolean adopting, Optional<Duration> unguardedSince, boolean stopping) {
  public static final GuardianWatch IDLE = new GuardianWatch(false, false, Optional.empty(), false);

  public GuardianWatch checkDue() {
    return new GuardianWatch(true, adopting, unguardedSince, stopping);
  }

  public GuardianWatch adoptionEnded() {
    return new GuardianWatch(due, false, unguardedSince, stopping);
  }
}
