package dev.matriarch.protocol.node;

import static dev.matriarch.protocol.node.HaPolicySpace.ADDRESS;
import static dev.matriarch.protocol.node.HaPolicySpace.LEASES;
import static dev.matriarch.protocol.node.HaPolicySpace.ME;
import static dev.matriarch.protocol.node.HaPolicySpace.OURS;
import static dev.matriarch.protocol.node.HaPolicySpace.TIMELINE;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.Goal.Source;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GoalRulesTest {
  private static final NodeId LEADER = new NodeId("b");
  private static final NodeId NEXT = new NodeId("c");
  private static final Set<NodeId> BOTH = Set.of(LEADER, NEXT);
  private static final ClusterRecord RECORD = HaPolicySpace.record(Optional.of(OURS));
  private static final Ballot BALLOT = new Ballot(6, NEXT, StoreId.UNKNOWN);
  private static final ElectionOrders FENCE =
      new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.empty());

  @Test
  void theLeaseGivesTheRole() {
    var unknown = new Source(LEADER, false, false);
    Map.<LeaseView, Goal>of(
            HaPolicySpace.mine(Optional.of(OURS)),
            new Goal.Primary(RECORD, Optional.of(NEXT)),
            new LeaseView.Theirs(LEADER, RECORD),
            new Goal.Standby(
                LEADER, unknown, Optional.empty(), new Goal.Feed.Direct(), false, RECORD),
            new LeaseView.Vacant(Optional.of(RECORD)),
            new Goal.Leaderless(Optional.of(RECORD)),
            new LeaseView.Mute(Optional.of(RECORD)),
            new Goal.NotVoting(),
            new LeaseView.Loading(),
            new Goal.Undecided())
        .forEach(
            (lease, role) -> assertThat(goal(lease, ElectionOrders.NONE, false)).isEqualTo(role));
  }

  @Test
  void aShutdownOverridesAFenceWhichOverridesTheRole() {
    for (var lease : LEASES) {
      var role = goal(lease, ElectionOrders.NONE, false).role();
      assertThat(goal(lease, FENCE, false)).isEqualTo(new Goal.Fenced(BALLOT, role));
      assertThat(goal(lease, FENCE, true)).isEqualTo(new Goal.Down(role));
      assertThat(goal(lease, ElectionOrders.NONE, true)).isEqualTo(new Goal.Down(role));
    }
  }

  @Test
  void onlyTheLeaderSwitchesOverAndAShutdownDoesNotCancelThat() {
    for (var lease : LEASES) {
      assertThat(goal(lease, FENCE, true).handover())
          .isEqualTo(Optional.of(NEXT).filter(_ -> lease instanceof LeaseView.Mine));
    }
  }

  @Test
  void theSourceIsReadyOnlyAsAReadyPrimaryOnTheRecordsTimeline() {
    Map.of(
            ofPrimary(LEADER, TIMELINE, true, Optional.empty()), true,
            ofPrimary(LEADER, TIMELINE, false, Optional.empty()), false,
            ofPrimary(LEADER, TIMELINE - 1, true, Optional.empty()), false,
            ofSuccessor(LEADER, true), false)
        .forEach((status, ready) ->
            assertThat(standby(BOTH, status).source())
                .as("%s", status)
                .isEqualTo(new Source(LEADER, ready, true)));
  }

  @Test
  void anUnreachableSourceKeepsItsAddress() {
    assertThat(standby(BOTH).source()).isEqualTo(new Source(LEADER, false, true));
  }

  @Test
  void aNamedStandbyFollowsTheSuccessorOnceThatIsReadyAndItsAddressIsKnown() {
    var ready = ofSuccessor(NEXT, true);
    assertThat(standby(BOTH, naming(ME), ready).nextLeader()).contains(NEXT);
    Map.of(
            "not ready", standby(BOTH, naming(ME), ofSuccessor(NEXT, false)),
            "unreachable", standby(BOTH, naming(ME)),
            "no address", standby(Set.of(LEADER), naming(ME), ready),
            "not named", standby(BOTH, naming(new NodeId("d")), ready),
            "no switchover",
                standby(BOTH, ofPrimary(LEADER, TIMELINE, true, Optional.empty()), ready))
        .forEach((why, goal) -> assertThat(goal.nextLeader()).as(why).isEmpty());
  }

  private static MemberStatus naming(NodeId standby) {
    return ofPrimary(
        LEADER, TIMELINE, true, Optional.of(new EarlyFollowers(NEXT, Set.of(standby))));
  }

  private static Goal goal(LeaseView lease, ElectionOrders orders, boolean stopping) {
    return GoalRules.of(
        ME,
        lease,
        orders,
        Map.of(),
        Map.of(),
        stopping,
        Optional.of(NEXT),
        new Goal.Feed.Direct(),
        false);
  }

  private static Goal.Standby standby(Set<NodeId> addressed, MemberStatus... reachable) {
    return (Goal.Standby)
        GoalRules.of(
            ME,
            new LeaseView.Theirs(LEADER, RECORD),
            ElectionOrders.NONE,
            Stream.of(reachable).collect(toMap(MemberStatus::node, it -> it)),
            addressed.stream().collect(toMap(it -> it, _ -> ADDRESS)),
            false,
            Optional.empty(),
            new Goal.Feed.Direct(),
            false);
  }

  private static MemberStatus ofPrimary(
      NodeId node, int timeline, boolean ready, Optional<EarlyFollowers> followers) {
    return new StatusBuilder(node)
        .running(PgRole.PRIMARY, timeline)
        .ready(ready)
        .earlyFollowers(followers)
        .build();
  }

  private static MemberStatus ofSuccessor(NodeId node, boolean ready) {
    return StatusBuilder.standby(node, 100).ready(ready).build();
  }
}
