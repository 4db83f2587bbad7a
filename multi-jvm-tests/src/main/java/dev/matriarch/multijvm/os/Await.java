package dev.matriarch.multijvm.os;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls conditions. */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /**
   * The pause as a multiple of a poll's duration, so that polling leaves CPU time to the cluster.
   */
  private static final int PAUSE_FACTOR = 9;

  private static final long PAUSE_MAX = TimeUnit.MILLISECONDS.toNanos(250);

  /** Shorter, because a condition may be violated only briefly. */
  private static final long PAUSE_MAX_WHILE_IT_HOLDS = TimeUnit.MILLISECONDS.toNanos(100);

  private Await() {}

  public static Duration until(String what, Duration patience, BooleanSupplier condition) {
    return until(what, patience, condition, () -> "");
  }

  /**
   * Waits for a condition, and returns the elapsed time.
   *
   * @param state supplies details for the timeout message
   * @throws AssertionError on timeout
   */
  public static Duration until(
      String what, Duration patience, BooleanSupplier condition, Supplier<String> state) {
    var begin = System.nanoTime();
    var asked = begin;
    while (!condition.getAsBoolean()) {
      var answered = System.nanoTime();
      if (answered - begin > patience.toNanos()) {
        throw new AssertionError(
            "waited %s in vain for %s%n%s".formatted(patience, what, state.get()));
      }
      rest(answered - asked, PAUSE_MAX);
      asked = System.nanoTime();
    }
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  /** Lets a fault or a load last. To wait for an event, use {@link #until}. */
  public static void pause(Duration time) {
    pauseUntil(System.nanoTime() + time.toNanos());
  }

  /** As {@link #pause}, until a moment of {@link System#nanoTime}. */
  public static void pauseUntil(long moment) {
    for (var left = moment - System.nanoTime(); left > 0; left = moment - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Fails as soon as the condition does not hold, within this time. */
  public static void holdsFor(Duration time, BooleanSupplier condition, Supplier<String> state) {
    var begin = System.nanoTime();
    for (var asked = begin; asked - begin < time.toNanos(); asked = System.nanoTime()) {
      if (!condition.getAsBoolean()) {
        throw new AssertionError(state.get());
      }
      rest(System.nanoTime() - asked, PAUSE_MAX_WHILE_IT_HOLDS);
    }
  }

  private static void rest(long look, long max) {
    LockSupport.parkNanos(Math.clamp(look * PAUSE_FACTOR, POLL_NANOS, max));
  }
}
