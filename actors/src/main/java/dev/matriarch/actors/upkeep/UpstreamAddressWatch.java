package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.UpstreamConnection;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.HostAddress;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import java.time.Duration;

/** Keeps a standby's {@link HostAddress} current when the name of its upstream moves. */
public final class UpstreamAddressWatch {
  private static final Duration EVERY = Duration.ofMillis(500);

  private final UpstreamConnection connection;
  private final RepeatedCheck checks;

  public UpstreamAddressWatch(PostgresHost host, Problems problems) {
    connection = new UpstreamConnection(host);
    checks = new RepeatedCheck("update the address of the upstream", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    node.postgres()
        .standby()
        .filter(it -> it.upstream().conninfo().contains(HostAddress.KEYWORD))
        .filter(_ -> node.work().isIdle() && !node.walFence().isClosed())
        .ifPresentOrElse(
            it ->
                checks.run(
                    now, () -> connection.updateAddress(it, node.members().addresses().values())),
            checks::suspend);
  }
}
