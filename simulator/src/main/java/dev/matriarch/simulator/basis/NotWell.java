package dev.matriarch.simulator.basis;

/** Nothing fails any more, and yet something that must happen does not. */
public final class NotWell extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NotWell(String what) {
    super(what);
  }
}
