package dev.matriarch.multijvm.life;

import java.util.Collections;
import java.util.List;

/**
 * Judges whether a gauge has leveled off.
 *
 * @param values in the order of time; not empty
 */
record Trend(Gauge gauge, List<Double> values) {
  /** Two for each quarter. */
  private static final int VALUES_MIN = 8;

  enum Verdict {
    LEVEL("level"),
    FILLING("below its limit"),
    GROWING("GROWS"),
    ABOVE_LIMIT("ABOVE ITS LIMIT"),
    UNKNOWN("too few samples");

    final String text;

    Verdict(String text) {
      this.text = text;
    }

    boolean isFailure() {
      return this == GROWING || this == ABOVE_LIMIT;
    }
  }

  /**
   * The first half is for warming up. The upper quartile of the third quarter allows for values
   * that vary, as with the member's role.
   */
  Verdict verdict() {
    if (max() > gauge.limit.orElse(Double.MAX_VALUE)) {
      return Verdict.ABOVE_LIMIT;
    }
    if (values.size() < VALUES_MIN) {
      return Verdict.UNKNOWN;
    }
    if (median(4) <= quantile(3, 0.75) + gauge.tolerance) {
      return Verdict.LEVEL;
    }
    return gauge.limit.isPresent() ? Verdict.FILLING : Verdict.GROWING;
  }

  double max() {
    return Collections.max(values);
  }

  /** Of a quarter, from 1 to 4. With fewer than four values, quarters share one. */
  double median(int quarter) {
    return quantile(quarter, 0.5);
  }

  private double quantile(int quarter, double share) {
    var from = values.size() * (quarter - 1) / 4;
    var to = Math.max(from + 1, values.size() * quarter / 4);
    var sorted = values.subList(from, to).stream().sorted().toList();
    return sorted.get((int) Math.ceil(sorted.size() * share) - 1);
  }
}
