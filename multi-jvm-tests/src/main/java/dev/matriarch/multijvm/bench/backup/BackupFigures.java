package dev.matriarch.multijvm.bench.backup;

import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Markdown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The figures of the scenario {@code backup}: a JSON line for each, and a table with the goals. */
public final class BackupFigures {
  private final JsonLines lines;
  private final Map<String, Double> values = new LinkedHashMap<>();
  private final Map<String, Double> limits = new LinkedHashMap<>();

  public BackupFigures(JsonLines lines) {
    this.lines = lines;
  }

  /** Returns the value. */
  double add(String figure, double value) {
    values.put(figure, value);
    lines.print(Map.of("kind", "backup", "figure", figure, "value", value));
    System.err.printf(Locale.ROOT, "%s: %.2f%n", figure, value);
    return value;
  }

  /** Returns the seconds. */
  double add(String phase, Duration time) {
    return add(phase + ", s", time.toMillis() / 1000.0);
  }

  /** Runs a phase, and returns its seconds. */
  double time(String phase, Runnable work) {
    var begun = System.nanoTime();
    work.run();
    return add(phase, Duration.ofNanos(System.nanoTime() - begun));
  }

  void addGoal(String figure, double value, double limit) {
    add(figure, value);
    limits.put(figure, limit);
  }

  public boolean good() {
    return limits.keySet().stream().noneMatch(this::isMissed);
  }

  private boolean isMissed(String figure) {
    return values.getOrDefault(figure, 0.0) > limits.getOrDefault(figure, Double.MAX_VALUE);
  }

  public String table() {
    var rows = new ArrayList<List<String>>();
    values.forEach((figure, value) -> {
      var goal = limits.containsKey(figure) ? "at most " + limits.get(figure) : "";
      rows.add(
          List.of(
              figure,
              String.format(Locale.ROOT, "%.2f", value),
              isMissed(figure) ? goal + ": missed" : goal));
    });
    return Markdown.table(List.of("figure", "value", "goal"), rows);
  }
}
