package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.sql.LoginProbe;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.Observation;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Makes the test connections that {@link LoginRules} ask for. Used by the supervisor only. */
public final class LoginWatch {

  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(4);

  private record Attempt(BackgroundTask task, Duration beganAt) {}

  private final Optional<PostgresHost> host;
  private final NodeInbox inbox;
  private final Map<NodeId, Attempt> attempts = new HashMap<>();

  /** A witness has no {@code host}, and tests only the other members. */
  public LoginWatch(Optional<PostgresHost> host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (node.work().is(Operation.PROMOTE) || node.awaitsFirstStandby(now)) {
      return; // clients are waiting for the failover, which needs the CPU
    }
    node.postgres()
        .postmaster()
        .ifPresent(it -> startIfDue(node, node.self(), now, () -> logIn(it)));
    node.members()
        .addresses()
        .forEach((member, address) -> {
          if (!member.equals(node.self())) {
            startIfDue(node, member, now, () -> connect(member, address));
          }
        });
  }

  private void startIfDue(NodeState node, NodeId member, Duration now, Runnable test) {
    var last = attempts.get(member);
    if (LoginRules.interval(node, member)
        .filter(it ->
            last == null
                || (!last.task().isAlive() && now.minus(last.beganAt()).compareTo(it) >= 0))
        .isPresent()) {
      attempts.put(member, new Attempt(BackgroundTask.start("test-connection", test), now));
    }
  }

  private void logIn(Observation.Postmaster postmaster) {
    var answer = answer(ProcessId.of(postmaster));
    inbox.send(now -> new NodeInput.LoginTried(now, answer));
  }

  private LoginAnswer answer(ProcessId postmaster) {
    try {
      return new LoginProbe(host.orElseThrow().local(), LOGIN_TIMEOUT).attempt(postmaster);
    } catch (RuntimeException e) {
      return new LoginAnswer.Failed(LoginFault.NOT_SERVING, "unexpected error: " + e);
    }
  }

  private void connect(NodeId member, Endpoint address) {
    var connected = LoginProbe.connects(address);
    inbox.send(now -> new NodeInput.PeerTried(now, member, connected));
  }
}
