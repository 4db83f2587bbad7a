package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Identity;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Writes a page in Prometheus' text format. Each sample has the labels of this member.
 *
 * <p>The lines are written by hand, as Patroni writes them: {@code scope} before {@code name}, and
 * numbers without exponent, because scripts cut them with {@code grep} and {@code awk}. A library
 * would also add {@code _total} to the names of Patroni's counters.
 */
final class PrometheusText {
  private final Map<String, String> labels = new LinkedHashMap<>();
  private final StringBuilder page = new StringBuilder();

  PrometheusText(Identity identity) {
    labels.put("scope", identity.scope());
    labels.put("name", identity.name().value());
  }

  String page() {
    return page.toString();
  }

  void gauge(String name, String help, double value) {
    head(name, help, "gauge");
    sample(name, Map.of(), number(value));
  }

  void head(String name, String help, String type) {
    page.append("# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n");
  }

  void sample(String name, Map<String, String> more, String value) {
    var with = new LinkedHashMap<>(labels);
    with.putAll(more);
    var all = new StringJoiner(",", "{", "} ");
    with.forEach((label, text) -> all.add(label + "=\"" + escaped(text) + "\""));
    page.append(name).append(all).append(value).append('\n');
  }

  /** Prometheus' documentation, "Text-based format". */
  private static String escaped(String label) {
    return label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  /** {@code 5} and {@code 0.25}, never {@code 5.0} or {@code 6.7E7}. */
  static String number(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
