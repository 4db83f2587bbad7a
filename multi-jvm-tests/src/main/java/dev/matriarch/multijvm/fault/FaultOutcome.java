package dev.matriarch.multijvm.fault;

import java.time.Duration;
import java.util.Optional;

/** The result of injecting a fault. */
public sealed interface FaultOutcome {
  /** What happened, for the report. */
  String what();

  /**
   * The fault was injected.
   *
   * @param node the affected node; empty if it affects all or none in particular
   * @param clockOff the size of a clock jump, or zero
   * @param refused whether an agent rejected the request or did not respond
   * @param heal undoes the fault, even if another has hit the node meanwhile
   */
  record Done(Optional<String> node, String what, Duration clockOff, boolean refused, Runnable heal)
      implements FaultOutcome {}

  /** The fault had no target: the process does not run, for example. */
  record NoTarget(String what) implements FaultOutcome {}

  /** The agents of this build cannot do it yet. */
  record NotSupported(String what) implements FaultOutcome {}

  /** A fault on one node that lasts until it is healed. */
  static FaultOutcome lasting(Host host, Runnable heal) {
    return lasting(host, host.node().name(), heal);
  }

  /** As above, with a description. */
  static FaultOutcome lasting(Host host, String what, Runnable heal) {
    return new Done(Optional.of(host.node().name()), what, Duration.ZERO, false, heal);
  }

  /** A fault that needs no healing. */
  static FaultOutcome passing(Host host, String what) {
    return lasting(host, what, () -> {});
  }

  /** A fault that affects all nodes. */
  static FaultOutcome general(String what, Runnable heal) {
    return new Done(Optional.empty(), what, Duration.ZERO, false, heal);
  }
}
