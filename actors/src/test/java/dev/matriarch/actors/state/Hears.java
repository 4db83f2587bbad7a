package dev.matriarch.actors.state;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Lets a node hear one thing of its election that is new; the rest is as it was. */
public final class Hears {
  private Hears() {}

  public static void lease(NodeState state, LeaseView lease) {
    var before = state.election();
    hear(state, lease, before.orders(), before.incarnation(), before.present().nodes());
  }

  public static void orders(NodeState state, ElectionOrders orders) {
    var before = state.election();
    hear(state, before.lease(), orders, before.incarnation(), before.present().nodes());
  }

  /** The election was told of the data directory with that number. */
  public static void incarnation(NodeState state, long number) {
    var before = state.election();
    hear(state, before.lease(), before.orders(), Optional.of(number), before.present().nodes());
  }

  /** They have answered this node as leader. */
  public static void present(NodeState state, Set<NodeId> nodes) {
    var before = state.election();
    hear(state, before.lease(), before.orders(), before.incarnation(), nodes);
  }

  public static void fullStore(NodeState state) {
    var before = state.election();
    state.heard(
        new ElectionView(
            before.lease(),
            before.orders(),
            before.incarnation(),
            before.present().nodes(),
            false,
            false,
            before.lost(),
            Optional.empty(),
            Optional.empty(),
            true),
        Duration.ZERO);
  }

  private static void hear(
      NodeState state,
      LeaseView lease,
      ElectionOrders orders,
      Optional<Long> incarnation,
      Set<NodeId> present) {
    state.heard(
        new ElectionView(
            lease, orders, incarnation, present, false, false, state.election().lost()),
        Duration.ZERO);
  }
}
