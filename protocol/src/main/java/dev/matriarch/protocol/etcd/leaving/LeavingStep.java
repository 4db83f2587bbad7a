package dev.matriarch.protocol.etcd.leaving;

import java.util.List;

/** The outcome of an input. */
public record LeavingStep(LeavingState state, List<LeavingEffect> effects) {
  public LeavingStep {
    effects = List.copyOf(effects);
  }
}
