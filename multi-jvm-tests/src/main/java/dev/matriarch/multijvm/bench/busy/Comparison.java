package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Markdown;
import dev.matriarch.multijvm.report.Summary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Named figures of both systems: a JSON line for each value, and a table of the medians. */
public final class Comparison {
  private final Map<String, Map<Product, List<Double>>> figures = new LinkedHashMap<>();
  private final String kind;
  private final JsonLines lines;

  public Comparison(String kind, JsonLines lines) {
    this.kind = kind;
    this.lines = lines;
  }

  public void add(String figure, Product product, double value) {
    add(figure, product, value, Map.of());
  }

  /** As {@link #add(String, Product, double)}, with further JSON fields. */
  public void add(String figure, Product product, double value, Map<String, Object> details) {
    var line = new LinkedHashMap<String, Object>();
    line.put("kind", kind);
    line.put("system", product.option());
    line.put("figure", figure);
    line.put("value", value);
    line.putAll(details);
    lines.print(line);
    figures
        .computeIfAbsent(figure, _ -> new EnumMap<>(Product.class))
        .computeIfAbsent(product, _ -> new ArrayList<>())
        .add(value);
  }

  public String table() {
    return Markdown.table(
        List.of("median", "Matriarch", "Patroni with etcd"),
        figures.entrySet().stream()
            .map(it ->
                List.of(
                    it.getKey(),
                    median(it.getValue(), Product.MATRIARCH),
                    median(it.getValue(), Product.PATRONI)))
            .toList());
  }

  private static String median(Map<Product, List<Double>> values, Product product) {
    return Summary.of(values.getOrDefault(product, List.of()), Comparator.naturalOrder())
        .map(it -> String.format(Locale.ROOT, "%.2f", it.median()))
        .orElse("");
  }
}
