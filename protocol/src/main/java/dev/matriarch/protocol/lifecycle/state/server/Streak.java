package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;

/** How often something has happened in quick succession, and when first and last. */
public record Streak(int count, Duration first, Duration last) {

  public static final Streak NONE = new Streak(0, Duration.ZERO, Duration.ZERO);

  /** One more, or the first of a new streak after a longer {@code gap}. */
  public Streak again(Duration gap, Duration now) {
    return isWithin(gap, now) ? new Streak(count + 1, first, now) : new Streak(1, now, now);
  }

  public boolean isWithin(Duration time, Duration now) {
    return count > 0 && now.minus(last).compareTo(time) < 0;
  }

  /** A wait that doubles with each repetition, at most {@code doublings} times. */
  public Duration backoff(Duration initial, int doublings) {
    return initial.multipliedBy(1L << Math.clamp(count - 1L, 0, doublings));
  }
}
