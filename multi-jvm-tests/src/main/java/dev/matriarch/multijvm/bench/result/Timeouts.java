package dev.matriarch.multijvm.bench.result;

import java.time.Duration;

/**
 * The timeouts of the measured cluster, on which the goals depend.
 *
 * @param backoff {@code primary_race_backoff}
 */
public record Timeouts(Duration suspicion, Duration backoff) {
  public static final Timeouts DEFAULT =
      new Timeouts(Duration.ofSeconds(2), Duration.ofSeconds(10));

  /** The earliest end of the backoff: it counts from the last heartbeat before the fault. */
  public Duration earliestBackoff() {
    return backoff.minus(suspicion.dividedBy(5));
  }
}
