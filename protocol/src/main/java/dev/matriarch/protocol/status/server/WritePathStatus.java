package dev.matriarch.protocol.status.server;

import java.time.Duration;
import java.util.Optional;

/**
 * Whether commits succeed on this node's primary.
 *
 * @param failingFor how long test commits have been failing; zero if they succeed or are not run
 * @param trouble the problem, as text for operators
 */
public record WritePathStatus(Duration failingFor, Optional<String> trouble) {
  public static final WritePathStatus HEALTHY =
      new WritePathStatus(Duration.ZERO, Optional.empty());
}
