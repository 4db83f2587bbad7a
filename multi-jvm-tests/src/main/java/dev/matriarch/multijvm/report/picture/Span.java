package dev.matriarch.multijvm.report.picture;

/**
 * A time interval in the chart.
 *
 * @param from its start by {@link System#nanoTime}, and {@code until} its end
 * @param label shown if there is room, and as a tooltip
 */
public record Span(SpanStyle style, long from, long until, String label) {
  public Span {
    if (until < from) {
      throw new IllegalArgumentException("%s ends %d ns early".formatted(label, from - until));
    }
  }
}
