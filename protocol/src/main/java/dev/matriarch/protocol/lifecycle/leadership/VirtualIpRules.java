package dev.matriarch.protocol.lifecycle.leadership;

import dev.matriarch.protocol.lifecycle.server.GuardianWatchRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.client.AddressUse;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;

/**
 * Binds the virtual IP addresses to the leadership. The address keeper removes them at its deadline
 * even if the agent is dead, and a leader releases the lease only once they are gone.
 */
public final class VirtualIpRules {
  /** By then the kernel has removed them, even if the keeper is dead. */
  private static final Duration GONE_WITHIN = Duration.ofSeconds(3);

  private VirtualIpRules() {}

  /** Gives the keeper its order. Called before each decision, and when the lease is renewed. */
  public static void advance(NodeTurn turn) {
    if (!hasAddresses(turn)) {
      // The agent drops an address as soon as it leaves the configuration.
      use(turn, new AddressUse.Unused());
      return;
    }
    var node = turn.node();
    var instance = turn.instance();
    if (!node.holdsLease()) {
      use(turn, new AddressUse.Unused());
      // A primary outlives its agent's restart, and so do the addresses until their deadline.
      if (node.leader().isPresent() || instance.isDown() || instance instanceof Instance.Standby) {
        turn.emit(new NodeEffect.DropAddress());
      }
      return;
    }
    if (node.followsSource() || instance instanceof Instance.Standby) {
      if (turn.clients.address() instanceof AddressUse.Taken) {
        use(turn, new AddressUse.Unused());
      }
      turn.emit(new NodeEffect.DropAddress());
      return;
    }
    if (node.servesAsLeader() && !LeadershipRules.isReleasing(turn)) {
      use(turn, new AddressUse.Taken());
    }
    switch (turn.clients.address()) {
      case AddressUse.Unused _ -> {}
      case AddressUse.Dropping _, AddressUse.Gone _ -> turn.emit(new NodeEffect.DropAddress());
      case AddressUse.Taken _ -> extend(turn, node);
    }
  }

  private static boolean hasAddresses(NodeTurn turn) {
    return turn.member.hasVirtualIp()
        || (!turn.member.witness() && !turn.dynamic.routing().virtualIps().isEmpty());
  }

  private static void extend(NodeTurn turn, NodeState node) {
    var until = node.election().view().addressUntil().filter(it -> !turn.hasCome(it));
    var outlivesLease =
        GuardianWatchRules.order(node, turn.now) instanceof GuardianRules.Order.LetRun;
    if (until.isPresent()) {
      turn.emit(
          outlivesLease ? new NodeEffect.KeepAddress() : new NodeEffect.HoldAddress(until.get()));
    } else if (node.orders().guardFor().isPresent() || turn.instance().isDown()) {
      // After a pause the keeper may have no deadline, and another member may be elected soon.
      turn.emit(new NodeEffect.DropAddress());
    }
  }

  /** Drops the addresses, and returns whether the lease may be released. */
  public static boolean areGone(NodeTurn turn) {
    if (!hasAddresses(turn)) {
      return true;
    }
    return switch (turn.clients.address()) {
      case AddressUse.Gone _ -> true;
      case AddressUse.Dropping(var since) -> turn.hasCome(since.plus(GONE_WITHIN));
      case AddressUse.Unused _, AddressUse.Taken _ -> {
        use(turn, new AddressUse.Dropping(turn.now));
        turn.emit(new NodeEffect.DropAddress());
        turn.emit(new NodeEffect.AwaitAddressGone(turn.now));
        yield false;
      }
    };
  }

  public static void gone(NodeTurn turn, Duration since) {
    if (turn.clients.address().equals(new AddressUse.Dropping(since))) {
      use(turn, new AddressUse.Gone());
    }
  }

  private static void use(NodeTurn turn, AddressUse next) {
    turn.clients = turn.clients.with(next);
  }
}
