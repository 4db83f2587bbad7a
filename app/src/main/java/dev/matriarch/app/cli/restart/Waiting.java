package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ProgressLines;
import dev.matriarch.app.table.ConditionLines;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Polls a condition, and prints the reason for waiting whenever it changes.
 *
 * @param limit the timeout of each wait; empty for none
 * @param agents are asked what is wrong when a wait takes long. They retry a failed step without
 *     end, so the wait alone would look like progress
 */
public record Waiting(PrintWriter out, Optional<Duration> limit, Optional<AgentClient> agents) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** Longer than the conditions that a restart or a switchover causes. */
  private static final Duration EXPLAIN_EVERY = Duration.ofSeconds(15);

  /** For a job that reports its own failure. */
  public Waiting(PrintWriter out, Optional<Duration> limit) {
    this(out, limit, Optional.empty());
  }

  public Waiting(PrintWriter out, Optional<Duration> limit, AgentClient agents) {
    this(out, limit, Optional.of(agents));
  }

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
    var explained = new HashSet<String>();
    var explainAt = EXPLAIN_EVERY;
    for (var now = obstacle.get(); now.isPresent(); now = obstacle.get()) {
      lines.show(now.get());
      var waited = Duration.ofNanos(System.nanoTime() - begun);
      var isLate = limit.filter(it -> waited.compareTo(it) >= 0).isPresent();
      if (isLate || waited.compareTo(explainAt) >= 0) {
        explainAt = waited.plus(EXPLAIN_EVERY);
        explain(explained);
      }
      if (isLate) {
        throw new CliFailure("%s (timed out after %d s)".formatted(now.get(), waited.toSeconds()));
      }
      try {
        TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
      } catch (InterruptedException stop) {
        throw CliFailure.interrupted();
      }
    }
  }

  /** Prints each warning and alarm once, also if its figures change. */
  private void explain(Set<String> explained) {
    try {
      agents.flatMap(it -> it.members().conditions()).orElse(List.of()).stream()
          .filter(it -> !it.severity().equals(Severity.NOTE.text()))
          .filter(it -> !it.code().equals(ConditionCode.REBUILDING.text())) // that is progress
          .filter(it -> explained.add(it.text().replaceAll("\\b\\d+\\b", "")))
          .flatMap(ConditionLines::lines)
          .forEach(it -> out.println(" " + it));
    } catch (CliFailure _) {
      // The wait itself reports an agent that does not respond.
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
