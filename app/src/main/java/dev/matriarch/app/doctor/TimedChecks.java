package dev.matriarch.app.doctor;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs checks side by side and with a time limit, so that one that hangs hides no other result. For
 * one thread at a time.
 */
public final class TimedChecks {
  public static final Duration LIMIT = Duration.ofSeconds(20);

  private final Duration limit;

  /** A hung disk ignores interrupts, and must not take one more thread with each run. */
  private final Map<String, BackgroundTask> abandoned = new HashMap<>();

  public TimedChecks(Duration limit) {
    this.limit = limit;
  }

  /** Starts a check, and returns what waits for its findings. */
  public Supplier<List<Finding>> start(Check check, String subject, Supplier<List<Finding>> work) {
    var unfinished = List.of(unfinished(check, subject, limit));
    abandoned.values().removeIf(it -> !it.isAlive());
    if (abandoned.containsKey(subject)) {
      return () -> unfinished;
    }
    var deadline = HostClock.now().plus(limit);
    var result = new FutureTask<>(work::get);
    var task = BackgroundTask.start("doctor", result);
    return () -> {
      try {
        return result.get(deadline.minus(HostClock.now()).toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException _) {
        task.interrupt();
        abandoned.put(subject, task);
        return unfinished;
      } catch (ExecutionException e) {
        return List.of(
            check.error(
                "could not check %s: %s".formatted(subject, e.getCause()),
                "Fix the quoted error."));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return unfinished;
      }
    };
  }

  public static Finding unfinished(Check check, String subject, Duration limit) {
    return check.unknown(
        "the check of %s did not finish within %d s".formatted(subject, limit.toSeconds()),
        "Check this host's disks, network and load.");
  }
}
