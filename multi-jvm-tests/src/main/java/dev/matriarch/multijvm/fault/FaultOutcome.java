package dev.matriarch.multijvm.fault;

import java.time.Duration;
import java.util.Optional;

/** The result of injecting a fault. */
public sealed interface FaultOutcome {
  /** What happened, for the report. */
  String what();

  /**
   * It is done.
   *
   * @param node the name of the node that it met; empty: all, or none in particular
   * @param clockOff by how much a clock of it jumped
   * @param refused whether an agent rejected the request, or did not answer it
   * @param heal undoes it; may be called when the node has been struck otherwise meanwhile
   */
  record Done(Optional<String> node, String what, Duration clockOff, boolean refused, Runnable heal)
      implements FaultOutcome {}

  /** The fault had no target: the process does not run, for example. */
  record NoTarget(String what) implements FaultOutcome {}

  /** The agents of this build cannot do it yet. */
  record NotSupported(String what) implements FaultOutcome {}

  /** What a node suffers until it is healed. */
  static FaultOutcome lasting(Host host, Runnable heal) {
    return lasting(host, host.node().name(), heal);
  }

  /** As the other, with more to tell. */
  static FaultOutcome lasting(Host host, String what, Runnable heal) {
    return new Done(Optional.of(host.node().name()), what, Duration.ZERO, false, heal);
  }

  /** What needs no healing. */
  static FaultOutcome passing(Host host, String what) {
    return lasting(host, what, () -> {});
  }

  /** What befalls all nodes. */
  static FaultOutcome general(String what, Runnable heal) {
    return new Done(Optional.empty(), what, Duration.ZERO, false, heal);
  }
}
