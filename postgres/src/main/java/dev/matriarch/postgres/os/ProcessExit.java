package dev.matriarch.postgres.os;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Waits for the end of a process that need not be our child. Each watch has a thread of its own
 * that sleeps in the kernel until then.
 */
public final class ProcessExit {
  private static final Duration POLL = Duration.ofMillis(20);

  private ProcessExit() {}

  /** A future that is completed when the process has ended, at once if it has already. */
  public static CompletableFuture<ProcessId> watch(ProcessId process) {
    var ended = new CompletableFuture<ProcessId>();
    var fd = PosixCalls.pidfdOpen(process.pid());
    // Checked after the descriptor is open, which proves that the PID had not been reused.
    if (!process.alive()) {
      closeIfOpen(fd);
      ended.complete(process);
      return ended;
    }
    BackgroundTask.start(
        "exit of " + process.pid(),
        () -> {
          if (fd < 0 || PosixCalls.awaitReadable(fd) < 0) {
            pollUntilGone(process);
          }
          closeIfOpen(fd);
          ended.complete(process);
        });
    return ended;
  }

  /**
   * Waits for the process to exit.
   *
   * @return whether it exited in time
   * @throws InterruptedException if the operation is canceled
   */
  public static boolean await(ProcessId process, Duration timeout) throws InterruptedException {
    return await(watch(process), timeout);
  }

  /** As {@link #await(ProcessId, Duration)}, on a watch that exists. */
  public static boolean await(CompletableFuture<ProcessId> exit, Duration timeout)
      throws InterruptedException {
    try {
      var _ = exit.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** For kernels before 5.3, and containers that forbid pidfd_open. */
  private static void pollUntilGone(ProcessId process) {
    while (process.alive()) {
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private static void closeIfOpen(int fd) {
    if (fd >= 0) {
      PosixCalls.close(fd);
    }
  }
}
