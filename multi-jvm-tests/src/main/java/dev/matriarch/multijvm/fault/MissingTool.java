package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.fault.schedule.FaultKind;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The machine lacks a tool that some requested faults need. Skipping them would silently weaken the
 * run.
 */
final class MissingTool extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /**
   * Builds a message with a hint.
   *
   * @param remedy how to provide the tool
   * @param needing selects the fault kinds that need it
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
