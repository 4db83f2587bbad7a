package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.LeaseView;

/** Describes aspects of a host's state for traces. */
final class HostText {
  private HostText() {}

  static String agent(ElectionHost host) {
    if (!host.agent.isUp()) {
      return host.on ? "the agent is down" : "the host is off";
    }
    return host.agent.paused() ? "the agent hangs" : "the agent runs";
  }

  static String lease(ElectionHost host) {
    return host.lease()
        .map(LeaseView.Mine::ballot)
        .map(it -> "has the lease of " + it)
        .orElse("has no lease");
  }

  /** The fence of synchronous mode. */
  static String fence(ElectionHost host) {
    return host.disk.fenced()
        ? "is fenced for %s".formatted(host.disk.promised())
        : "is not fenced";
  }

  static String postgres(ElectionHost host) {
    var postgres = host.postgres;
    var text =
        switch (postgres.phase) {
          case NONE -> "no data";
          case STOPPED -> "stopped";
          case STANDBY -> "standby on timeline " + postgres.timeline();
          case PROMOTING -> "becomes primary on timeline " + postgres.primaryOn().orElse(0);
          case PRIMARY -> "primary on timeline " + postgres.timeline();
        };
    return "PostgreSQL: " + text + (postgres.stopping ? ", stopping" : "");
  }
}
