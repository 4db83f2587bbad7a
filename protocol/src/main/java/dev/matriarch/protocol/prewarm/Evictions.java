package dev.matriarch.protocol.prewarm;

import dev.matriarch.protocol.status.failover.Warmth;
import java.time.Duration;

/**
 * Keeps a standby from reading in a loop when its host does not keep the pages. After three large
 * evictions, or as much in small ones, it reads nothing for the rest of a period.
 *
 * @param count the large evictions in this period; a small one counts as a fraction
 * @param until the end of the period
 */
public record Evictions(double count, Duration until) {
  public static final Evictions NONE = new Evictions(0, Duration.ZERO);

  private static final Duration PERIOD = Duration.ofMinutes(10);
  private static final int TOLERATED = 3;
  private static final int LARGE_READ_SECONDS = 20;

  /**
   * Compares two states of the same blocks.
   *
   * @param rate of reading, in bytes per second
   */
  public Evictions after(Warmth expected, Warmth found, long rate, Duration now) {
    // A dropped table only lowers what is cached, and an extended one only raises what is pending.
    var lost =
        Math.min(
            expected.cachedBytes() - found.cachedBytes(),
            found.pendingBytes() - expected.pendingBytes());
    if (lost <= 0) {
      return this;
    }
    var large =
        Math.min(
            (found.cachedBytes() + found.pendingBytes()) / 2.0, (double) rate * LARGE_READ_SECONDS);
    var weight = Math.min(1, lost / large);
    return now.compareTo(until) < 0
        ? new Evictions(count + weight, until)
        : new Evictions(weight, now.plus(PERIOD));
  }

  public boolean allowReading(Duration now) {
    return count < TOLERATED || now.compareTo(until) >= 0;
  }
}
