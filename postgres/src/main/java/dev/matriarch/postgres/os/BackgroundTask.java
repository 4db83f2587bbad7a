package dev.matriarch.postgres.os;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/**
 * Work that may block, for any length of time. The agent uses it in place of a thread: starting it
 * cannot fail, and while the host refuses new threads it waits for one that exists.
 *
 * <p>The threads are platform threads. Virtual ones share a few carriers, which a hung disk would
 * occupy, and which Java starts on demand.
 */
public final class BackgroundTask {

  private static final Workers WORKERS = new Workers();

  private final String name;
  private final Runnable work;
  private final CountDownLatch ended = new CountDownLatch(1);

  @GuardedBy("this")
  private Optional<Thread> thread = Optional.empty();

  @GuardedBy("this")
  private boolean isInterrupted;

  private volatile boolean isStarted;

  /** A task that has not been started. What the work throws is logged. */
  public BackgroundTask(String name, Runnable work) {
    this.name = name;
    this.work = work;
  }

  public static BackgroundTask start(String name, Runnable work) {
    var task = new BackgroundTask(name, work);
    task.start();
    return task;
  }

  public void start() {
    isStarted = true;
    WORKERS.submit(this::run);
  }

  public static Executor executor(String name) {
    return work -> start(name, work);
  }

  /** Java's message, while the host refuses a thread that is needed. */
  public static Optional<String> threadShortage() {
    return WORKERS.shortage();
  }

  public String name() {
    return name;
  }

  /** Whether the task is running, or is waiting for a thread. */
  public boolean isAlive() {
    return isStarted && ended.getCount() > 0;
  }

  /** Whether the caller is this task. */
  public synchronized boolean isCurrent() {
    return thread.equals(Optional.of(Thread.currentThread()));
  }

  /** A task that has no thread yet begins with its interrupt status set. */
  public synchronized void interrupt() {
    isInterrupted = true;
    thread.ifPresent(Thread::interrupt);
  }

  /** See {@link LockSupport#unpark}. */
  public synchronized void unpark() {
    thread.ifPresent(LockSupport::unpark);
  }

  public void join() throws InterruptedException {
    if (isAlive()) {
      ended.await();
    }
  }

  /** Returns whether the task has ended. */
  public boolean join(Duration timeout) throws InterruptedException {
    return !isAlive() || ended.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
  }

  private void run() {
    try {
      runOn(Optional.of(Thread.currentThread()), name);
      work.run();
    } catch (Throwable e) {
      // A static logger would make every command set up logging.
      LoggerFactory.getLogger(BackgroundTask.class)
          .error("the background task \"{}\" has failed", name, e);
    } finally {
      runOn(Optional.empty(), "idle");
      ended.countDown();
    }
  }

  private synchronized void runOn(Optional<Thread> current, String threadName) {
    Thread.currentThread().setName(threadName);
    thread = current;
    if (isInterrupted) {
      interrupt();
    }
  }
}
