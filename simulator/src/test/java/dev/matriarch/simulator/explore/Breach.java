package dev.matriarch.simulator.explore;

/** A violated invariant. */
final class Breach extends RuntimeException {
  Breach(String message) {
    super(message, null, false, false);
  }
}
