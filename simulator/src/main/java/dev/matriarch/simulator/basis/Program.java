package dev.matriarch.simulator.basis;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * A simulated process. It can hang, which defers its scheduled actions, or crash, which drops them.
 */
public abstract class Program {
  private static final int DEFERRED_MAX = 5_000;

  private final VirtualTime time;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private boolean up;
  private long epoch;
  private long wakeUs;

  protected Program(VirtualTime time) {
    this.time = time;
  }

  public abstract void start();

  public final boolean isUp() {
    return up;
  }

  /** Returns a test that is true until the process crashes or restarts. */
  public final BooleanSupplier stillLives() {
    var thisEpoch = epoch;
    return () -> up && epoch == thisEpoch;
  }

  protected final void begins() {
    up = true;
    epoch++;
    wakeUs = 0;
    deferred.clear();
  }

  /** Kills the process, and drops its scheduled actions. */
  public final void crash() {
    up = false;
    epoch++;
    deferred.clear();
  }

  public final boolean paused() {
    return time.nowUs() < wakeUs;
  }

  public final void pause(long forUs) {
    wakeUs = Math.max(wakeUs, time.nowUs() + forUs);
    var thisEpoch = epoch;
    time.after(
        forUs + 1,
        () -> {
          while (epoch == thisEpoch && !paused() && !deferred.isEmpty()) {
            deferred.removeFirst().run();
          }
        });
  }

  public final void wake() {
    if (paused()) {
      wakeUs = 0;
      pause(0);
    }
  }

  /** Schedules an action of the process. A hang defers it, and a crash drops it. */
  public final void later(long delayUs, Runnable action) {
    var thisEpoch = epoch;
    time.after(
        delayUs,
        () -> {
          if (!up || epoch != thisEpoch) {
            return;
          }
          if (!paused() && deferred.isEmpty()) {
            action.run();
          } else if (deferred.size() < DEFERRED_MAX) {
            deferred.addLast(action);
          }
        });
  }

  /** Schedules an external event, which is dropped if the process starts or crashes before it. */
  public final void unlessRestarted(long delayUs, Runnable action) {
    var thisEpoch = epoch;
    time.after(
        delayUs,
        () -> {
          if (epoch == thisEpoch) {
            action.run();
          }
        });
  }
}
