package dev.matriarch.simulator.mark;

/**
 * A coverage point: a situation that some runs must reach, or the simulation proves nothing about
 * it.
 */
public interface Situation {
  String name();

  /** Whether only one run in thousands reaches it, so that a short series may miss it. */
  default boolean isRare() {
    return false;
  }
}
