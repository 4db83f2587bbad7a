package dev.matriarch.multijvm.report.picture;

import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import java.util.List;

/**
 * One node's row in the chart.
 *
 * @param roles consecutive spans
 * @param faults faults and commands, which may overlap
 * @param acknowledgements the times of its acknowledged writes
 */
public record Lane(String name, List<Span> roles, List<Span> faults, List<Long> acknowledgements) {
  public Lane {
    roles = List.copyOf(roles);
    faults = List.copyOf(faults);
    acknowledgements = List.copyOf(acknowledgements);
  }

  /** Creates a lane with the node's acknowledged writes from the history. */
  public static Lane of(String node, List<Span> roles, List<Span> faults, History history) {
    var acknowledgements =
        history.snapshot().stream()
            .filter(it -> it.node().equals(node) && it.isAcknowledgedWrite())
            .map(Operation::completed)
            .toList();
    return new Lane(node, roles, faults, acknowledgements);
  }
}
