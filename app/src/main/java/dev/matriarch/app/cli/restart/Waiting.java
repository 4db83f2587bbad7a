package dev.matriarch.app.cli.restart;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ProgressLines;
import dev.matriarch.config.yaml.Quantity;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Polls a condition, and prints the reason for waiting whenever it changes.
 *
 * @param limit the timeout of each wait; empty for none
 */
public record Waiting(PrintWriter out, Optional<Duration> limit) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** The value of the option {@code --timeout}. */
  public static Duration timeout(String text) {
    return Quantity.duration(text)
        .filter(Duration::isPositive)
        .orElseThrow(
            () -> new CliFailure("--timeout must be a positive duration such as 30 or 2min"));
  }

  /**
   * Polls until {@code obstacle} returns empty.
   *
   * @param obstacle supplies the reason for waiting, without a final period
   * @throws CliFailure on timeout, with the last reason
   */
  public void until(Supplier<Optional<String>> obstacle) {
    var begun = System.nanoTime();
    var lines = new ProgressLines(it -> out.println("  " + it));
    for (var now = obstacle.get(); now.isPresent(); now = obstacle.get()) {
      lines.show(now.get());
      var waited = Duration.ofNanos(System.nanoTime() - begun);
      if (limit.filter(it -> waited.compareTo(it) >= 0).isPresent()) {
        throw new CliFailure("%s (timed out after %d s)".formatted(now.get(), waited.toSeconds()));
      }
      try {
        TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
      } catch (InterruptedException stop) {
        throw CliFailure.interrupted();
      }
    }
  }

  /** As {@link #until(Supplier)}, and returns the first value that has no obstacle. */
  public <T> T until(Supplier<T> source, Function<T, Optional<String>> obstacle) {
    var last = new AtomicReference<T>();
    until(() -> {
      var value = source.get();
      last.set(value);
      return obstacle.apply(value);
    });
    return Objects.requireNonNull(last.get());
  }

  /** As {@link #until(Supplier)}, until {@code source} has a value. */
  <T> T forValue(Supplier<Optional<T>> source, String reason) {
    return until(source, it -> Optional.of(reason).filter(_ -> it.isEmpty())).orElseThrow();
  }
}
