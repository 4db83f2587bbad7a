package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;

/**
 * The settings that all members must share, from the dynamic configuration.
 *
 * @param ttl the length of a lease, in whole seconds
 * @param loopWait how often the keys are read if the watch does not fire
 * @param drift how much the rates of two clocks may differ, as a fraction
 * @param raceBackoff how long a standby that still receives WAL waits after the lease has ended
 */
public record EtcdTiming(
    Duration ttl, Duration loopWait, double drift, SyncMode mode, Duration raceBackoff) {
  private static final int RENEWALS = 5;

  /** Without a backoff, which is Patroni's default. */
  public EtcdTiming(Duration ttl, Duration loopWait, double drift, SyncMode mode) {
    this(ttl, loopWait, drift, mode, Duration.ZERO);
  }

  /** How often a lease is renewed. */
  public Duration renewal() {
    var part = ttl.dividedBy(RENEWALS);
    return part.compareTo(loopWait) < 0 ? part : loopWait;
  }

  /**
   * How long the holder may rely on a lease of length {@code granted}, allowing for clock drift.
   */
  public Duration lease(Duration granted) {
    return Duration.ofNanos((long) (granted.toNanos() * (1 - drift)));
  }
}
