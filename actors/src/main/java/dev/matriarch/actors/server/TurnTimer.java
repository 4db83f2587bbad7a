package dev.matriarch.actors.server;

import java.time.Duration;
import java.util.Optional;

/**
 * Schedules an actor's next poll. An event can only move it forward, for example to check a standby
 * that has stopped responding before the idle interval ends.
 */
public final class TurnTimer {
  private Optional<Duration> at = Optional.empty();

  /** The timer has fired. */
  public void fired() {
    at = Optional.empty();
  }

  /**
   * The delay of a timer that replaces the running one. Empty if that fires soon enough.
   *
   * @param pause the delay that is wanted now
   * @param now monotonic
   */
  public Optional<Duration> timer(Duration pause, Duration now) {
    var due = now.plus(pause);
    if (at.filter(it -> it.compareTo(due) <= 0).isPresent()) {
      return Optional.empty();
    }
    at = Optional.of(due);
    return Optional.of(pause);
  }
}
