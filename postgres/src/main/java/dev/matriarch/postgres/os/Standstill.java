package dev.matriarch.postgres.os;

import java.time.Duration;
import java.util.Optional;

/**
 * Tells work that takes long from work that does not get on, by something that changes with it.
 *
 * @param <T> has {@code equals}
 */
public final class Standstill<T> {
  private final Duration limit;
  private Optional<T> last = Optional.empty();
  private long since;
  private int steps;

  /** It begins now. */
  public Standstill(Duration limit) {
    this(limit, System.nanoTime());
  }

  Standstill(Duration limit, long nanoTime) {
    this.limit = limit;
    since = nanoTime;
  }

  /** How far the work is. */
  public void saw(T state, long nanoTime) {
    if (!last.equals(Optional.of(state))) {
      steps += last.isPresent() ? 1 : 0;
      last = Optional.of(state);
      since = nanoTime;
    }
  }

  /** Whether it has got on at least twice, the last time within the limit. */
  public boolean moves(long nanoTime) {
    return steps >= 2 && !isOver(nanoTime);
  }

  /** Whether nothing has changed for as long as the limit. */
  public boolean isOver(long nanoTime) {
    return nanoTime - since >= limit.toNanos();
  }
}
