package dev.matriarch.multijvm.report.picture;

import java.util.List;

/**
 * The timeline chart of a run.
 *
 * @param from the {@link System#nanoTime} at the left edge, and {@code until} that at the right
 * @param faults cluster-wide faults, drawn above the lanes
 */
public record Timeline(String title, long from, long until, List<Span> faults, List<Lane> lanes) {
  public Timeline {
    faults = List.copyOf(faults);
    lanes = List.copyOf(lanes);
  }

  /** Renders the chart deterministically. */
  public String svg() {
    return new Drawing(this).svg();
  }
}
