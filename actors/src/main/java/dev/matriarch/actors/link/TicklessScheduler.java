package dev.matriarch.actors.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.typesafe.config.Config;
import java.io.Closeable;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.actor.SchedulerTask;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * Runs Pekko's timers on Java's scheduler, whose thread wakes only when a timer is due. Pekko's own
 * wakes at every tick, and delays each timer by up to a tick.
 */
public final class TicklessScheduler extends AbstractScheduler implements Closeable {
  private final ScheduledThreadPoolExecutor clock;
  private final LoggingAdapter log;

  /** The timers that have neither ended nor been canceled. */
  private final Set<Timer> active = ConcurrentHashMap.newKeySet();

  /** Pekko requires this signature. */
  public TicklessScheduler(Config unusedConfig, LoggingAdapter log, ThreadFactory threads) {
    this.log = log;
    clock = new ScheduledThreadPoolExecutor(1, threads);
    clock.setRemoveOnCancelPolicy(true);
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    return start(new Timer(task, executor, 0), delay);
  }

  @Override
  @SuppressWarnings("deprecation") // scheduleAtFixedRate calls it
  public Cancellable schedule(
      FiniteDuration delay, FiniteDuration interval, Runnable task, ExecutionContext executor) {
    return start(new Timer(task, executor, interval.toNanos()), delay);
  }

  @Override
  public double maxFrequency() {
    return 1000;
  }

  /** The dispatchers of a terminated actor system end their threads in such tasks. */
  @Override
  public void close() {
    clock.shutdownNow();
    for (var timer : List.copyOf(active)) {
      if (timer.task instanceof Scheduler.TaskRunOnClose && active.remove(timer)) {
        try {
          timer.task.run();
        } catch (RuntimeException e) {
          log.error(e, "a timer failed during shutdown");
        }
      }
    }
  }

  private Timer start(Timer timer, FiniteDuration delay) {
    active.add(timer);
    try {
      timer.fireAt(System.nanoTime() + delay.toNanos());
    } catch (RejectedExecutionException _) {
      if (active.remove(timer)) {
        // Pekko recognizes a closed scheduler by these two types.
        var closed = new SchedulerException("the scheduler is closed");
        throw new IllegalStateException(closed.getMessage(), closed);
      }
    }
    return timer;
  }

  private final class Timer implements Cancellable {
    private final Runnable task;
    private final ExecutionContext executor;

    /** 0 if the timer fires only once. */
    private final long intervalNanos;

    @GuardedBy("this")
    private Optional<Future<?>> next = Optional.empty();

    private volatile boolean isCanceled;

    Timer(Runnable task, ExecutionContext executor, long intervalNanos) {
      this.task = task;
      this.executor = executor;
      this.intervalNanos = intervalNanos;
    }

    synchronized void fireAt(long due) {
      next =
          Optional.of(
              clock.schedule(() -> fire(due), due - System.nanoTime(), TimeUnit.NANOSECONDS));
    }

    private void fire(long due) {
      try {
        if (intervalNanos == 0 && active.remove(this)) {
          executor.execute(task);
        } else if (active.contains(this)) {
          executor.execute(() -> runAndRepeat(due));
        }
      } catch (RuntimeException e) {
        executor.reportFailure(e);
      }
    }

    private void runAndRepeat(long due) {
      try {
        task.run();
        fireAt(due + intervalNanos);
      } catch (SchedulerException | RejectedExecutionException _) {
        active.remove(this); // the receiver or the actor system has terminated
      } catch (RuntimeException e) {
        active.remove(this);
        throw e;
      }
    }

    @Override
    public synchronized boolean cancel() {
      if (!active.remove(this)) {
        return false;
      }
      isCanceled = true;
      next.ifPresent(it -> it.cancel(false));
      if (task instanceof SchedulerTask listener) {
        executor.execute(listener::cancelled);
      }
      return true;
    }

    @Override
    public boolean isCancelled() {
      return isCanceled;
    }
  }
}
