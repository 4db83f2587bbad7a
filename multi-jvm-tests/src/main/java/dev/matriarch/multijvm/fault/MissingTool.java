package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.fault.schedule.FaultKind;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A machine lacks what some kinds of faults need: a run without them would prove less than asked.
 */
final class MissingTool extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /**
   * Says what to do.
   *
   * @param remedy of an operator
   * @param needing the kinds that cannot be done
   */
  MissingTool(String what, String remedy, Predicate<FaultKind> needing) {
    super(
        "%s: %s, or leave %s out of --faults"
            .formatted(
                what,
                remedy,
                Stream.of(FaultKind.values())
                    .filter(needing)
                    .map(FaultKind::option)
                    .collect(Collectors.joining(", "))));
  }
}
