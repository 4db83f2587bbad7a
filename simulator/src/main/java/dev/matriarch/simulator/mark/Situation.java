package dev.matriarch.simulator.mark;

/** A situation that walks must reach: one that never does proves nothing. */
public interface Situation {
  String name();

  /** Whether only one run in thousands reaches it, so that a short series may miss it. */
  default boolean isRare() {
    return false;
  }
}
