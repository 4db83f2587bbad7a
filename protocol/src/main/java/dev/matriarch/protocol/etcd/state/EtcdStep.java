package dev.matriarch.protocol.etcd.state;

import java.util.List;

/** The outcome of an input. */
public record EtcdStep(EtcdMachineState state, List<EtcdEffect> effects) {
  public EtcdStep {
    effects = List.copyOf(effects);
  }
}
