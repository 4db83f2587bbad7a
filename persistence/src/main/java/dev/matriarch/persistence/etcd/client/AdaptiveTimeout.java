package dev.matriarch.persistence.etcd.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;

/**
 * The timeout for one kind of request to one server: twice its recent response time, so that a slow
 * server is not taken for a dead one. Only responses extend it, so a dead server is skipped as
 * quickly as ever. The caller lets a request that timed out run on, to measure a late response.
 */
public final class AdaptiveTimeout {
  /** Patroni's default {@code retry_timeout}, and longer than etcd's own default timeout. */
  public static final Duration MAX = Duration.ofSeconds(10);

  @GuardedBy("this")
  private long responseNanos;

  public synchronized Duration atLeast(Duration minimum) {
    return Duration.ofNanos(Math.clamp(2 * responseNanos, minimum.toNanos(), MAX.toNanos()));
  }

  /**
   * Records a response to a request that was sent at {@code sentAt}, by {@link System#nanoTime}.
   */
  public synchronized void responded(long sentAt) {
    responseNanos = Math.max(System.nanoTime() - sentAt, responseNanos / 2);
  }

  /** Records a timeout. If even the extended time did not suffice, it is not granted again. */
  public synchronized void expired(Duration waited) {
    if (waited.compareTo(atLeast(Duration.ZERO)) >= 0) {
      responseNanos = 0;
    }
  }
}
