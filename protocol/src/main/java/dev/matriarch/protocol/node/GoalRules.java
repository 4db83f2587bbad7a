package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Map;
import java.util.Optional;

/** Derives a node's {@link Goal} from the state of the cluster. {@link HaPolicy} pursues it. */
public final class GoalRules {
  private GoalRules() {}

  /**
   * The goal of {@code self}. A shutdown overrides a fence, and a fence overrides the role.
   *
   * @param members the latest status of each reachable member
   * @param addresses the last known PostgreSQL address of each member, reachable or not
   * @param stopping the agent is shutting down, and PostgreSQL has to stop with it
   * @param handover the target of a switchover that is due; ignored without the lease
   * @param passive see {@link Goal.Standby}
   */
  public static Goal of(
      NodeId self,
      LeaseView lease,
      ElectionOrders orders,
      Map<NodeId, MemberStatus> members,
      Map<NodeId, Endpoint> addresses,
      boolean stopping,
      Optional<NodeId> handover,
      Goal.Feed feed,
      boolean passive) {
    Goal.Role role =
        switch (lease) {
          case LeaseView.Mine(_, _, var record) -> new Goal.Primary(record, handover);
          case LeaseView.Theirs(var leader, var record) ->
              standby(self, leader, record, members, addresses, feed, passive);
          case LeaseView.Vacant(var known) -> new Goal.Leaderless(known);
          case LeaseView.Mute _ -> new Goal.NotVoting();
          case LeaseView.Loading _ -> new Goal.Undecided();
        };
    return overriding(role, orders, stopping);
  }

  /** The goal that results from {@code role} during a shutdown or a fence. */
  public static Goal overriding(Goal.Role role, ElectionOrders orders, boolean stopping) {
    if (stopping) {
      return new Goal.Down(role);
    }
    return orders.fenceFor().isPresent() ? new Goal.Fenced(orders.fenceFor().get(), role) : role;
  }

  private static Goal.Standby standby(
      NodeId self,
      NodeId leader,
      ClusterRecord record,
      Map<NodeId, MemberStatus> members,
      Map<NodeId, Endpoint> addresses,
      Goal.Feed feed,
      boolean passive) {
    var status = Optional.ofNullable(members.get(leader));
    var ready = status.isPresent() && isReadyPrimary(status.get(), record);
    var source = new Goal.Source(leader, ready, addresses.containsKey(leader));
    var nextLeader = status.flatMap(it -> nextLeader(self, it, members));
    return new Goal.Standby(
        leader, source, nextLeader.filter(addresses::containsKey), feed, passive, record);
  }

  /** A primary reports that it is ready once it has checkpointed after its promotion. */
  private static boolean isReadyPrimary(MemberStatus status, ClusterRecord record) {
    return status.ready()
        && status.role().leads()
        && status.timeline().equals(Optional.of(record.timeline()));
  }

  /**
   * Before a switchover, the leader names the standbys that move to its successor. They move once
   * the successor has created their slots and reports that it is ready.
   */
  private static Optional<NodeId> nextLeader(
      NodeId self, MemberStatus leader, Map<NodeId, MemberStatus> members) {
    return leader
        .earlyFollowers()
        .filter(it -> it.standbys().contains(self))
        .map(it -> members.get(it.successor()))
        .filter(MemberStatus::ready)
        .map(MemberStatus::node);
  }
}
