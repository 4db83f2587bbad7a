package dev.matriarch.simulator.basis;

import java.util.function.Supplier;

/** A violation of a safety invariant. */
public final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1;

  public Violation(String what) {
    super(what);
  }

  public static void require(boolean condition, Supplier<String> what) {
    if (!condition) {
      throw new Violation(what.get());
    }
  }
}
