package dev.matriarch.simulator.explore;

import java.util.function.Supplier;

/** Receives the successors of a state. */
interface Sink {
  void reached(Supplier<String> action, int[] state);

  void broken(Supplier<String> action, String rule);
}
