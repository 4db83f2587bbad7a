package dev.matriarch.multijvm.report;

import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import java.util.List;

/**
 * The input of a report: the clients' history and the injected faults.
 *
 * @param ends the nodes' final states
 * @param begun from {@link System#nanoTime}
 */
public record Episode(
    History history, List<FaultReport> faults, List<FinalState> ends, long begun) {
  public Episode {
    faults = List.copyOf(faults);
    ends = List.copyOf(ends);
  }
}
