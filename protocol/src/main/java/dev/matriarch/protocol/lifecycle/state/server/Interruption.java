package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;
import java.util.Optional;

/**
 * The time for which a standby has had no lasting stream. A WAL receiver that cannot get its WAL
 * also streams for a moment, but each time as a new process.
 *
 * @param receiver the process that has streamed in the last observation, and in none before
 */
public record Interruption(Duration since, Optional<Integer> receiver) {

  /** Empty once it has ended; {@code streaming} is the receiver that streams now. */
  static Optional<Interruption> after(
      Optional<Interruption> before, Optional<Integer> streaming, Duration now) {
    return streaming.isEmpty()
        ? Optional.of(new Interruption(before.map(Interruption::since).orElse(now), streaming))
        : before
            .filter(it -> !it.receiver().equals(streaming))
            .map(it -> new Interruption(it.since(), streaming));
  }
}
