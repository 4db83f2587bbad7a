package dev.matriarch.multijvm.check.evidence;

import dev.matriarch.multijvm.cluster.Mode;
import java.time.Duration;

/**
 * What a cluster promises to its clients.
 *
 * @param staleReads for how long a primary that was replaced may go on to answer reads which nobody
 *     confirms: it runs until its lease ends, unless it hears of a newer term
 */
public record Promises(Mode mode, Duration staleReads) {
  private static final Duration LEASE_OF_TRIALS = Duration.ofSeconds(5);

  private static final Duration SLOW_MACHINE = Duration.ofSeconds(2);

  /** Of a cluster with the settings of the tests: {@code ttl} 5, no {@code fence_timeout}. */
  public static Promises of(Mode mode) {
    return of(mode, LEASE_OF_TRIALS);
  }

  /** Of a cluster whose primary runs for {@code alone} without contact to a majority. */
  public static Promises of(Mode mode, Duration alone) {
    return new Promises(mode, alone.plus(SLOW_MACHINE));
  }
}
