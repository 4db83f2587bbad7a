package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.InstanceStatus.UpstreamSetting;
import dev.matriarch.protocol.postgres.InstanceStatus.WalReceiver;
import java.util.Optional;

/**
 * Compares the upstream that a standby has loaded with the connection of its WAL receiver.
 *
 * <p>A reload restarts the receiver only if replay is reading from the stream at that moment
 * (xlogrecovery.c, StartupRequestWalReceiverRestart). For example, c streams from b up to the end
 * of a timeline, and asks the archive for the next one. It is told to follow a meanwhile. Its
 * setting then names a, but its receiver continues on the connection to b, so a's commits wait.
 */
public final class UpstreamRules {
  private UpstreamRules() {}

  /** Why the receiver is to be ended; empty if it agrees with the setting, or does not tell. */
  public static Optional<String> next(UpstreamSetting wanted, WalReceiver observed) {
    var servers = wanted.servers();
    var name = wanted.applicationName();
    return observed
        .sender()
        .filter(it -> !servers.isEmpty() && !servers.contains(it))
        .map("is still connected to %s"::formatted)
        .or(() ->
            observed
                .applicationName()
                .filter(it -> name.isPresent() && !name.get().equals(it))
                .map("still has the name %s"::formatted));
  }

  /** After each observation. */
  public static void observed(NodeTurn turn) {
    var standby = turn.postgres.standby();
    var receiver = standby.flatMap(InstanceStatus.Standby::walReceiver);
    var why = receiver.flatMap(it -> next(standby.orElseThrow().upstream(), it));
    if (why.isPresent() && mayEndReceiver(turn)) {
      turn.info("terminating the WAL receiver, which " + why.get());
      reconnect(turn);
    }
  }

  /** Ends the receiver that was observed, and not one that has replaced it since. */
  public static void reconnect(NodeTurn turn) {
    var receiver = turn.postgres.standby().flatMap(InstanceStatus.Standby::walReceiver);
    turn.postgres
        .postmaster()
        .flatMap(postmaster -> receiver.map(it -> new NodeEffect.Reconnect(postmaster, it.pid())))
        .ifPresent(turn::emit);
  }

  /** The setting is the agent's, and PostgreSQL has had the time to end the receiver itself. */
  private static boolean mayEndReceiver(NodeTurn turn) {
    return turn.work.isIdle()
        && !turn.walFence.isClosed()
        && turn.instance() instanceof Instance.Standby standby
        && standby.upstream().isPresent()
        && !turn.retries.waiting(standby.upstream(), turn.now).contains(Operation.FOLLOW);
  }
}
