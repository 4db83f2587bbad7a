package dev.matriarch.app.client;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Prints each step of a job at once, and the changing figures within a step now and then. */
public final class ProgressLines {
  private static final Pattern FIGURES =
      Pattern.compile(", about [\\w ]+ left|\\d+ ?%|\\d+ clients|\\p{XDigit}{24}");

  private static final Duration PAUSE_MIN = Duration.ofSeconds(2);
  private static final Duration PAUSE_MAX = Duration.ofMinutes(1);

  private final Consumer<String> output;
  private final Supplier<Duration> clock;
  private String shown = "";
  private Duration stepSince = Duration.ZERO;
  private Duration shownAt = Duration.ZERO;

  public ProgressLines(Consumer<String> output) {
    this(output, () -> Duration.ofNanos(System.nanoTime()));
  }

  ProgressLines(Consumer<String> output, Supplier<Duration> clock) {
    this.output = output;
    this.clock = clock;
  }

  public void show(String text) {
    var now = clock.get();
    if (!step(text).equals(step(shown))) {
      stepSince = now;
    } else if (text.equals(shown) || now.minus(shownAt).compareTo(pause()) < 0) {
      return;
    }
    shown = text;
    shownAt = now;
    output.accept(text);
  }

  /** Grows with the step's duration, so that hours do not fill a journal. */
  private Duration pause() {
    return Duration.ofMillis(
        Math.clamp(
            shownAt.minus(stepSince).toMillis() / 4, PAUSE_MIN.toMillis(), PAUSE_MAX.toMillis()));
  }

  private static String step(String text) {
    return FIGURES.matcher(text).replaceAll("");
  }
}
