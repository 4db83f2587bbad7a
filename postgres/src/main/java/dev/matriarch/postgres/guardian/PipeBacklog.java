package dev.matriarch.postgres.guardian;

import java.time.Duration;
import java.util.Optional;

/**
 * Detects a guardian that has stopped reading its pipe. It normally drains the pipe every 50 ms, so
 * a lasting backlog means that it is stopped or starved.
 *
 * <p>Several samples are required, because after a pause of the whole host the guardian has not had
 * a chance to run either.
 */
final class PipeBacklog {
  static final Duration TIMEOUT = Duration.ofMillis(500);
  private static final int SAMPLES = 3;
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(50);

  private Optional<Duration> unreadSince = Optional.empty();
  private Duration sampledAt = Duration.ZERO;
  private int samples;

  /** A line was written. */
  void written(Duration now) {
    unreadSince = unreadSince.or(() -> Optional.of(now));
  }

  /**
   * Takes a sample, and returns whether the reader has stalled.
   *
   * @param unread the bytes in the pipe; a negative error code is treated as none
   */
  boolean isStalledAt(int unread, Duration now) {
    if (unread <= 0) {
      unreadSince = Optional.empty();
      samples = 0;
      return false;
    }
    if (now.minus(sampledAt).compareTo(SAMPLE_INTERVAL) >= 0) {
      sampledAt = now;
      samples++;
    }
    written(now);
    return samples >= SAMPLES
        && unreadSince.filter(it -> now.minus(it).compareTo(TIMEOUT) >= 0).isPresent();
  }
}
