package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.request.AgentStopRules;
import dev.matriarch.protocol.lifecycle.server.FileRules;
import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.standby.KeptWalRules;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.sync.DemotionRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.GoalRules;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Reduces the node's state to what {@link HaPolicy} decides on. */
final class PolicyView {
  private static final Duration BROKEN_STREAM = Duration.ofSeconds(3);

  private PolicyView() {}

  static HaView of(NodeTurn turn) {
    var node = turn.node();
    var now = turn.now;
    var handover = node.handover().filter(SwitchoverOrder::isDue).map(SwitchoverOrder::successor);
    var instance = node.instance(now);
    var orders =
        FeedRules.skipsFence(node, instance) ? node.orders().withoutFence() : node.orders();
    var goal = goal(node, instance, orders, handover);
    // The lease is released only after the primary has stopped.
    var mayLeave = node.holdsLease() && !(instance instanceof Instance.Primary);
    var incarnation = node.postgres().incarnation();
    var registered = node.election().view().incarnation();
    return new HaView(
        node.self(),
        goal,
        instance,
        node.lease(),
        node.readings().guardian().deadline(),
        orders
            .forData(incarnation, registered)
            .orAssigning(KeptWalRules.idToAssign(node, instance)),
        node.fenceState(),
        node.walFence().upstream(),
        incarnation.isPresent()
            && registered.equals(incarnation)
            && node.orders().incarnation().isEmpty(),
        node.work().busy(),
        node.retries().waiting(goal.nextLeader().or(goal::parent).or(node::upstream), now),
        StallRules.damage(node, now)
            .map(_ -> Rejoin.CLONE)
            .or(() ->
                node.upstream()
                    .flatMap(it ->
                        node.rejoining()
                            .against(new OperationResult.Against(it, node.term()), now))),
        node.eligibility().crashes(),
        node.postgres().observed().filter(Observation::needsHigherLimits).isPresent(),
        noClusterExists(node),
        ElectionReport.obstacle(node, now).or(() -> lostTimeline(node, instance)),
        node.postgres().shuttingDownSince().map(now::minus),
        mayLeave ? AgentStopRules.successor(node) : Optional.empty(),
        mayLeave ? predecessor(node, now) : Optional.empty(),
        node.tasks().next(FileRules.areDue(node, now), isStuck(node, instance)),
        node.writes().verdict(),
        WritePathRules.timeLimits(
            node.dynamic(),
            turn.scaled(BROKEN_STREAM),
            turn.scaled(ElectionTiming.PROMOTION_NEEDS)),
        node.isLeftToOperator()
            ? Optional.of(new HaView.Pause(node.isPaused(), node.work().stoppedByAgent()))
            : Optional.empty(),
        node.hasSupersededData());
  }

  /**
   * The leader's data directory has been replaced by an older one. Promoting it would create the
   * cluster's timeline a second time, and standbys would take the two for the same history.
   */
  private static Optional<String> lostTimeline(NodeState node, Instance instance) {
    var timeline = node.timeline();
    return node.holdsLease()
            && node.eligibility()
                .reachedFor(timeline)
                .filter(it -> it.timeline() == timeline)
                .isPresent()
            && instance instanceof Instance.Standby standby
            && standby.position().timeline() < timeline
        ? Optional.of("the data directory no longer has the cluster's timeline")
        : Optional.empty();
  }

  private static Goal goal(
      NodeState node, Instance instance, ElectionOrders orders, Optional<NodeId> handover) {
    var stopping = node.stop().mayProceed();
    if (node.ownSource().isPresent()) {
      var missing = DemotionRules.missingCopies(node, instance);
      var role =
          new Goal.StandbyLeader(
              node.record().orElseThrow(), node.ownSource().get(), missing, handover);
      return GoalRules.overriding(role, orders, stopping);
    }
    if (node.lease() instanceof LeaseView.Vacant(var known) && usesSourceSlot(node, instance)) {
      return GoalRules.overriding(new Goal.Leaderless(known, true), orders, stopping);
    }
    var lease =
        node.followsSource() && node.lease() instanceof LeaseView.Theirs(var leader, var record)
            ? new LeaseView.Theirs(leader, record.withTimeline(node.timeline()))
            : node.lease();
    return GoalRules.of(
        node.self(),
        lease,
        orders,
        node.members().all(),
        node.members().addresses(),
        stopping,
        handover,
        FeedRules.of(node),
        FeedRules.isPassive(node));
  }

  private static boolean usesSourceSlot(NodeState node, Instance instance) {
    var source =
        node.dynamic().standbyCluster().filter(it -> it.slot().isPresent()).map(StandbyCluster::id);
    return source.isPresent()
        && instance instanceof Instance.Standby standby
        && standby.upstream().equals(source)
        && node.fenceState() == HaView.FenceState.OPEN;
  }

  private static boolean isStuck(NodeState node, Instance instance) {
    return instance instanceof Instance.Unresponsive
        || instance instanceof Instance.Starting
        || (instance instanceof Instance.Standby && node.leader().isEmpty());
  }

  private static boolean noClusterExists(NodeState node) {
    // After a majority recovery, what the lost members know no longer counts.
    var isOnlyVoter =
        node.record()
            .filter(it -> it.voters().stores().keySet().equals(Set.of(node.self())))
            .isPresent();
    return node.record().flatMap(ClusterRecord::systemIdentifier).isEmpty()
        && (isOnlyVoter || node.members().knowNoCluster(node.self(), node.member().configured()));
  }

  /** The member that gets the lease back if this node cannot be promoted. */
  private static Optional<NodeId> predecessor(NodeState node, Duration now) {
    return node.election()
        .predecessor()
        .filter(it -> !node.isLost(it, now))
        .flatMap(node.members()::of)
        .filter(WritePathRules::takesBack)
        .map(MemberStatus::node);
  }
}
