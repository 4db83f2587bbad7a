package dev.matriarch.multijvm.report;

import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import java.util.List;

/**
 * What clients and a cluster went through, of which a report can be made.
 *
 * @param ends what the nodes had at last
 * @param begun of {@link System#nanoTime}
 */
public record Episode(
    History history, List<FaultReport> strikes, List<FinalState> ends, long begun) {
  public Episode {
    strikes = List.copyOf(strikes);
    ends = List.copyOf(ends);
  }
}
