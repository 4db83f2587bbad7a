package dev.matriarch.testkit;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** The daemon thread of a client. Its work polls {@link #isStopped}. */
public final class Worker implements AutoCloseable {
  private static final Duration LAST_RESPONSE = Duration.ofMillis(500);

  private final Thread thread;
  private volatile boolean stopped;
  private volatile Optional<Target.Link> link = Optional.empty();
  private volatile Optional<RuntimeException> defect = Optional.empty();

  public Worker(String name, Consumer<Worker> work) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(work));
  }

  private void run(Consumer<Worker> work) {
    try {
      work.accept(this);
    } catch (RuntimeException e) {
      defect = Optional.of(e);
    }
  }

  public void start() {
    thread.start();
  }

  /** Names the connection that {@link #close} aborts if the work is blocked on it. */
  public void uses(Target.Link current) {
    link = Optional.of(current);
  }

  public boolean isStopped() {
    return stopped;
  }

  boolean isAlive() {
    return thread.isAlive();
  }

  /** Asks the work to end, without waiting. */
  public void stop() {
    stopped = true;
    LockSupport.unpark(thread);
  }

  /**
   * Stops the work and waits for its end.
   *
   * @throws IllegalStateException if the work ended with an exception
   */
  @Override
  public void close() {
    stop();
    try {
      if (!thread.join(LAST_RESPONSE)) {
        link.ifPresent(Target.Link::abort);
      }
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (defect.isPresent()) {
      throw new IllegalStateException(
          "the thread %s failed".formatted(thread.getName()), defect.get());
    }
  }
}
