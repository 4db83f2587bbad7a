package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.os.OsProcess;
import java.util.List;

/** Sends signals to the nodes' processes, and restarts agents afterwards. */
final class Signals {
  private Signals() {}

  static FaultOutcome send(Fault.Signal fault, Host host, long chance) {
    if (fault.victim() == Fault.Victim.HOST) {
      return toAll(fault.name(), host);
    }
    var victim = host.find(fault.victim(), chance);
    if (victim.isEmpty()) {
      return new FaultOutcome.NoTarget("no such process on " + host.node());
    }
    var pid = victim.get();
    var what = "%s, process %d".formatted(host.node(), pid);
    OsProcess.signal(fault.name().name(), pid);
    return switch (fault.name()) {
      case STOP -> FaultOutcome.lasting(host, what, () -> wake(pid));
      case KILL, TERM, INT ->
          switch (fault.victim()) {
            case AGENT -> FaultOutcome.lasting(host, what, () -> start(host.node()));
            case POSTMASTER -> FaultOutcome.lasting(host, what, () -> shutDownFast(pid));
            case GUARDIAN, BACKEND, WAL_RECEIVER, WAL_SENDER, HOST ->
                FaultOutcome.passing(host, what);
          };
    };
  }

  /** Escalates to a fast shutdown. A smart shutdown would wait forever for the test's clients. */
  private static void shutDownFast(long postmaster) {
    if (OsProcess.title(postmaster).contains("/postgres ")) {
      OsProcess.signal("INT", postmaster);
    }
  }

  private static void wake(long pid) {
    if (OsProcess.isAlive(pid)) {
      OsProcess.signal("CONT", pid);
    }
  }

  /**
   * Starts the agent unless it is running. One that is still shutting down is restarted later,
   * during the wait for recovery.
   */
  static void start(JvmNode node) {
    synchronized (node) {
      if (!node.isAgentAlive()) {
        node.start();
      }
    }
  }

  private static FaultOutcome toAll(Fault.Name name, Host host) {
    return switch (name) {
      case STOP -> {
        host.freeze();
        yield FaultOutcome.lasting(host, host::thaw);
      }
      case KILL -> {
        host.kill();
        yield FaultOutcome.lasting(host, () -> start(host.node()));
      }
      case TERM -> {
        OsProcess.signal("TERM", host.processes());
        yield FaultOutcome.lasting(host, () -> start(host.node()));
      }
      case INT -> throw new IllegalArgumentException("nobody interrupts a host");
    };
  }

  static FaultOutcome everywhere(Fault.Everyone everyone, List<Host> hosts) {
    switch (everyone) {
      case KILLED -> hosts.parallelStream().forEach(Host::kill);
      case STOPPED -> hosts.forEach(it -> toAgent("TERM", it));
      case AGENTS_KILLED -> hosts.forEach(it -> toAgent("KILL", it));
    }
    return FaultOutcome.general("all nodes", () -> hosts.forEach(it -> start(it.node())));
  }

  private static void toAgent(String signal, Host host) {
    host.node().agentPid().ifPresent(pid -> OsProcess.signal(signal, pid));
  }
}
