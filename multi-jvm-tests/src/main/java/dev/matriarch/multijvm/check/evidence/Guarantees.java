package dev.matriarch.multijvm.check.evidence;

import dev.matriarch.multijvm.cluster.Mode;
import java.time.Duration;

/**
 * The guarantees that a cluster gives its clients.
 *
 * @param staleReads how long a deposed primary may serve plain reads: it runs until its lease
 *     expires, unless it learns of a newer term
 */
public record Guarantees(Mode mode, Duration staleReads) {
  private static final Duration LEASE_OF_TRIALS = Duration.ofSeconds(5);

  private static final Duration SLOW_MACHINE = Duration.ofSeconds(2);

  /** The guarantees with the test settings: {@code ttl} 5 and no {@code fence_timeout}. */
  public static Guarantees of(Mode mode) {
    return of(mode, LEASE_OF_TRIALS);
  }

  /**
   * The guarantees if the primary keeps running for {@code alone} without contact to a majority.
   */
  public static Guarantees of(Mode mode, Duration alone) {
    return new Guarantees(mode, alone.plus(SLOW_MACHINE));
  }
}
