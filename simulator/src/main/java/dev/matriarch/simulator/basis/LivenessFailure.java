package dev.matriarch.simulator.basis;

/** A liveness failure: the faults have ended, but the cluster does not reach the required state. */
public final class LivenessFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LivenessFailure(String what) {
    super(what);
  }
}
