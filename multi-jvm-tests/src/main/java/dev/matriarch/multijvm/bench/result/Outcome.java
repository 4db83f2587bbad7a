package dev.matriarch.multijvm.bench.result;

import java.util.Map;

/** How a run ended. */
public sealed interface Outcome {
  /**
   * A completed run.
   *
   * @param from the primary before the run, and {@code to} the one after
   * @param figures omits events that did not occur, such as a client that was never cut off
   * @param phases milliseconds since the fault, as reported by the agents; may be empty
   */
  record Measured(String from, String to, Map<Figure, Double> figures, Map<String, Double> phases)
      implements Outcome {}

  /** The agents cannot do what the scenario needs. */
  record NotSupported(String why) implements Outcome {}

  /** The cluster did not reach a state that the run was waiting for. */
  record Failed(String why) implements Outcome {}
}
