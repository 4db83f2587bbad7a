package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.bench.result.Markdown;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The values of all gauges during one life. */
final class Samples {
  private record Series(Gauge gauge, String owner) {}

  private final Map<Series, List<Double>> values =
      new TreeMap<>(Comparator.comparing(Series::gauge).thenComparing(Series::owner));

  /**
   * Adds the newest value.
   *
   * @param owner a member's name, or "cluster"
   */
  void add(Gauge gauge, String owner, double value) {
    values.computeIfAbsent(new Series(gauge, owner), _ -> new ArrayList<>()).add(value);
  }

  /** One line for each series that grows or exceeds its limit. */
  List<String> problems() {
    var problems = new ArrayList<String>();
    values.forEach((series, all) -> {
      var verdict = new Trend(series.gauge(), all).verdict();
      if (verdict.isFailure()) {
        problems.add("%s, of %s: %s".formatted(series.gauge().text, series.owner(), verdict.text));
      }
    });
    return problems;
  }

  String table() {
    var rows = new ArrayList<List<String>>();
    values.forEach((series, all) -> {
      var trend = new Trend(series.gauge(), all);
      var row = new ArrayList<>(List.of(series.gauge().text, series.owner(), "" + all.size()));
      for (var quarter = 1; quarter <= 4; quarter++) {
        row.add(number(trend.median(quarter)));
      }
      row.add(number(trend.max()));
      row.add(series.gauge().limit.stream().mapToObj(Samples::number).findFirst().orElse(""));
      row.add(trend.verdict().text);
      rows.add(row);
    });
    return Markdown.table(
        List.of(
            "medians",
            "of",
            "samples",
            "first quarter",
            "second",
            "third",
            "fourth",
            "maximum",
            "limit",
            "result"),
        rows);
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, "%,.0f", value);
  }
}
