package dev.matriarch.simulator.basis;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/** A program on a host. It may hang, and then does late what it was to do; it may die. */
public abstract class Program {
  private static final int DEFERRED_MAX = 5_000;

  private final VirtualTime time;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private boolean up;
  private long life;
  private long wakeUs;

  protected Program(VirtualTime time) {
    this.time = time;
  }

  public abstract void start();

  public final boolean isUp() {
    return up;
  }

  /** Whether it is alive, and has not begun another life since this was asked for. */
  public final BooleanSupplier stillLives() {
    var thisLife = life;
    return () -> up && life == thisLife;
  }

  protected final void begins() {
    up = true;
    life++;
    wakeUs = 0;
    deferred.clear();
  }

  /** Nothing is left of what it was to do. */
  public final void crash() {
    up = false;
    life++;
    deferred.clear();
  }

  public final boolean paused() {
    return time.nowUs() < wakeUs;
  }

  public final void pause(long forUs) {
    wakeUs = Math.max(wakeUs, time.nowUs() + forUs);
    var thisLife = life;
    time.after(
        forUs + 1,
        () -> {
          while (life == thisLife && !paused() && !deferred.isEmpty()) {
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

  /** Something that it does later, unless it is dead by then; when it hangs, still later. */
  public final void later(long delayUs, Runnable action) {
    var thisLife = life;
    time.after(
        delayUs,
        () -> {
          if (!up || life != thisLife) {
            return;
          }
          if (!paused() && deferred.isEmpty()) {
            action.run();
          } else if (deferred.size() < DEFERRED_MAX) {
            deferred.addLast(action);
          }
        });
  }

  /** Something that happens later, unless it has begun or ended another life by then. */
  public final void inThisLife(long delayUs, Runnable action) {
    var thisLife = life;
    time.after(
        delayUs,
        () -> {
          if (life == thisLife) {
            action.run();
          }
        });
  }
}
