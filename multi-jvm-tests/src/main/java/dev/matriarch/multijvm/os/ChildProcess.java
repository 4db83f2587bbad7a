package dev.matriarch.multijvm.os;

import java.time.Duration;
import java.util.List;

/** A program that {@link Launch#start} has started. */
public record ChildProcess(List<String> command, Process process, LogFile log)
    implements AutoCloseable {
  public boolean isAlive() {
    return process.isAlive();
  }

  public void signal(String name) {
    OsProcess.signal(name, process.pid());
  }

  /**
   * Waits for the exit status.
   *
   * @throws AssertionError on timeout
   */
  public int awaitExit(Duration timeout) {
    if (!endsWithin(timeout)) {
      throw new AssertionError(
          "%s has not ended within %s%n%s".formatted(command, timeout, log.tail(40)));
    }
    return process.exitValue();
  }

  /**
   * Waits at most for {@code time}, and returns whether the program has finished.
   *
   * @throws IllegalStateException if it has failed
   */
  public boolean runFor(Duration time) {
    var finished = endsWithin(time);
    if (finished && process.exitValue() != 0) {
      throw new IllegalStateException(
          "%s exited with status %d; %s".formatted(command, process.exitValue(), log.tail(40)));
    }
    return finished;
  }

  private boolean endsWithin(Duration time) {
    try {
      return process.waitFor(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Kills it with its descendants, and waits for its end. */
  @Override
  public void close() {
    if (process.isAlive()) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
    }
    process.destroyForcibly().onExit().join();
  }
}
