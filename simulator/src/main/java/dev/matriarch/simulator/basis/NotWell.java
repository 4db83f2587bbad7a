package dev.matriarch.simulator.basis;

/** A liveness failure: the faults have ended, but the cluster does not reach the required state. */
public final class NotWell extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NotWell(String what) {
    super(what);
  }
}
