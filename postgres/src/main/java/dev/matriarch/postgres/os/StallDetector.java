package dev.matriarch.postgres.os;

import java.time.Duration;
import java.util.Optional;

/**
 * Distinguishes slow work from stalled work, by watching a progress value.
 *
 * @param <T> the progress value, compared with {@code equals}
 */
public final class StallDetector<T> {
  private final Duration limit;
  private Optional<T> last = Optional.empty();
  private long since;
  private int steps;

  /** Starts the timer now. */
  public StallDetector(Duration limit) {
    this(limit, System.nanoTime());
  }

  StallDetector(Duration limit, long nanoTime) {
    this.limit = limit;
    since = nanoTime;
  }

  /** Records the current progress. */
  public void observe(T state, long nanoTime) {
    if (!last.equals(Optional.of(state))) {
      steps += last.isPresent() ? 1 : 0;
      last = Optional.of(state);
      since = nanoTime;
    }
  }

  /** Whether the work has advanced at least twice, most recently within the limit. */
  public boolean isAdvancing(long nanoTime) {
    return steps >= 2 && !isStalled(nanoTime);
  }

  /** Whether nothing has changed for as long as the limit. */
  public boolean isStalled(long nanoTime) {
    return nanoTime - since >= limit.toNanos();
  }
}
