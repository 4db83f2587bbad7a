package dev.matriarch.postgres.os;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * A pool that starts its threads before they are needed, because the agent shares its limit of
 * tasks with PostgreSQL's backends. It has no maximum, so work that hangs delays no other work.
 */
final class Workers {

  private static final int SPARE_MIN = 6;
  private static final int SPARE_MAX = 16;
  private static final Duration RETRY_AFTER = Duration.ofMillis(500);

  private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();
  private final Thread starter;

  /** The idle threads, less the queued tasks. */
  private final AtomicInteger spare = new AtomicInteger();

  private volatile Optional<String> shortage = Optional.empty();

  Workers() {
    this(work -> Thread.ofPlatform().daemon().name("idle").start(work));
  }

  Workers(Executor newThread) {
    starter = Thread.ofPlatform().daemon().name("workers").unstarted(() -> replenish(newThread));
    starter.start();
  }

  /** Never blocks. The task must not throw. */
  void submit(Runnable task) {
    queue.add(task);
    if (spare.decrementAndGet() < SPARE_MIN && shortage.isEmpty()) {
      LockSupport.unpark(starter);
    }
  }

  Optional<String> shortage() {
    return shortage;
  }

  private void replenish(Executor newThread) {
    while (true) {
      try {
        if (spare.get() < SPARE_MIN || shortage.isPresent()) {
          newThread.execute(this::work);
          spare.incrementAndGet();
          shortage = Optional.empty();
        } else {
          LockSupport.park();
        }
      } catch (OutOfMemoryError e) {
        shortage = Optional.of(String.valueOf(e.getMessage()));
        LockSupport.parkNanos(RETRY_AFTER.toNanos());
      }
    }
  }

  private void work() {
    do {
      next().run();
    } while (spare.getAndUpdate(it -> it < SPARE_MAX ? it + 1 : it) < SPARE_MAX);
  }

  private Runnable next() {
    while (true) {
      try {
        var task = queue.take();
        // A leftover permit would end the task's first wait at once.
        LockSupport.unpark(Thread.currentThread());
        LockSupport.park();
        return task;
      } catch (InterruptedException _) {
        // The interrupt was meant for the previous task.
      }
    }
  }
}
