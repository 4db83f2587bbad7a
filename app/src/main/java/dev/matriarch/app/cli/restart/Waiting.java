package dev.matriarch.app.cli.restart;

import dev.matriarch.app.cli.client.CliFailure;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Waits until nothing is in the way, and tells what is whenever that changes.
 *
 * @param limit for each wait; empty: for as long as it takes
 */
public record Waiting(PrintWriter out, Optional<Duration> limit) {
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);

  /**
   * Looks again and again.
   *
   * @param obstacle a sentence without a dot; empty: there is none
   * @throws CliFailure with the obstacle when the time is over
   */
  public void until(Supplier<Optional<String>> obstacle) {
    var begun = System.nanoTime();
    var told = Optional.<String>empty();
    for (var now = obstacle.get(); now.isPresent(); now = obstacle.get()) {
      if (!now.equals(told)) {
        out.println("  " + now.get());
        told = now;
      }
      var waited = Duration.ofNanos(System.nanoTime() - begun);
      if (limit.filter(it -> waited.compareTo(it) >= 0).isPresent()) {
        throw new CliFailure("%s (timed out after %d s)".formatted(now.get(), waited.toSeconds()));
      }
      try {
        TimeUnit.NANOSECONDS.sleep(LOOK_EVERY.toNanos());
      } catch (InterruptedException stop) {
        throw CliFailure.interrupted();
      }
    }
  }
}
