package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A simulated agent's test connections. They take no time, and draw no random numbers. */
final class TestConnections {

  private final Host host;
  private final Supervisor supervisor;
  private final Map<NodeId, Duration> triedAt = new HashMap<>();

  TestConnections(Host host, Supervisor supervisor) {
    this.host = host;
    this.supervisor = supervisor;
  }

  void look(NodeState node) {
    if (!host.world.testsConnections) {
      return;
    }
    for (Host target : host.world.hosts()) {
      var waited = host.now().minus(triedAt.getOrDefault(target.id, Duration.ZERO));
      if (LoginRules.interval(node, target.id)
          .filter(it -> waited.compareTo(it) >= 0)
          .isPresent()) {
        triedAt.put(target.id, host.now());
        supervisor.later(0, now -> test(target, now));
      }
    }
  }

  private NodeInput test(Host target, Duration now) {
    var postgres = target.postgres;
    if (!target.id.equals(host.id)) {
      return new NodeInput.PeerTried(
          now, target.id, postgres.runs() && host.world.reaches(target, host));
    }
    var fault = postgres.runs() ? postgres.faults.logins : Optional.of(LoginFault.NOT_SERVING);
    var lastQuery = Optional.of(Duration.ZERO).filter(_ -> postgres.faults.clientsGetThrough);
    return new NodeInput.LoginTried(
        now,
        fault
            .<LoginAnswer>map(it -> new LoginAnswer.Failed(it, "simulated"))
            .orElseGet(() ->
                new LoginAnswer.Accepted(
                    lastQuery, !host.stalled && !postgres.tail.hasBacklog(), false)));
  }
}
