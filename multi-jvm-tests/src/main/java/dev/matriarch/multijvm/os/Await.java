package dev.matriarch.multijvm.os;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Looks again and again until something is so. */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /** Whom is asked works for the answer: so it has more time for what is waited for. */
  private static final int REST_OF_LOOK = 9;

  private static final long REST_MAX = TimeUnit.MILLISECONDS.toNanos(250);

  /** What holds may cease to for a moment only. */
  private static final long REST_MAX_WHILE_IT_HOLDS = TimeUnit.MILLISECONDS.toNanos(100);

  private Await() {}

  public static Duration until(String what, Duration patience, BooleanSupplier condition) {
    return until(what, patience, condition, () -> "");
  }

  /**
   * Returns how long it took.
   *
   * @param state asked for the message when the time is over
   * @throws AssertionError when the time is over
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
      rest(answered - asked, REST_MAX);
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
      rest(System.nanoTime() - asked, REST_MAX_WHILE_IT_HOLDS);
    }
  }

  private static void rest(long look, long max) {
    LockSupport.parkNanos(Math.clamp(look * REST_OF_LOOK, POLL_NANOS, max));
  }
}
