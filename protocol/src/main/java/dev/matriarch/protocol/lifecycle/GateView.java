package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.gate.GateFacts;
import dev.matriarch.protocol.gate.Intent;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.leadership.LeadershipRules;
import dev.matriarch.protocol.lifecycle.procedure.ProcedureRules;
import dev.matriarch.protocol.lifecycle.procedure.UpgradedDataRules;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade;
import dev.matriarch.protocol.lifecycle.state.request.Replacement;
import dev.matriarch.protocol.lifecycle.sync.DemotionRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncView;
import java.util.Optional;
import java.util.Set;

/** Reduces the node's state to what the {@link SafetyGate} decides on. */
final class GateView {
  private GateView() {}

  static GateFacts of(NodeTurn turn) {
    var node = turn.node();
    var instance = node.instance(turn.now);
    var lease =
        new GateFacts.Lease(
            node.holdsLease(),
            LeadershipRules.isReleasing(turn),
            node.orders().fenceFor().isPresent() && !FeedRules.skipsFence(node, instance),
            node.readings().guardian().deadline() instanceof HaView.GuardianDeadline.In(var left)
                && left.isPositive());
    var data =
        new GateFacts.Data(
            instance,
            !node.work().isIdle()
                || ProcedureRules.isSwapping(turn)
                || UpgradedDataRules.isAdopting(turn),
            isReserved(node),
            node.hasSupersededData(),
            PromotionRules.requiredWal(node),
            readyLeader(node),
            node.ownSource().map(StandbyCluster::id),
            UpgradedDataRules.isChosen(node));
    return new GateFacts(node.self(), node.record(), lease, data, commits(node, instance));
  }

  private static boolean isReserved(NodeState node) {
    var stage = node.replacement().stage();
    var outage = node.upgrade().outage().map(MajorUpgrade.Outage::stage);
    var upgrade = node.upgrade().pending().map(it -> it.data().change());
    return !(stage instanceof Replacement.Stage.Idle
            || stage instanceof Replacement.Stage.Proposing)
        || (outage.isPresent() && outage.get() != MajorUpgrade.Outage.Stage.HOLDING_CLIENTS)
        || (upgrade.isPresent() && node.record().map(upgrade.get()::isIn).orElse(false));
  }

  private static Optional<NodeId> readyLeader(NodeState node) {
    if (node.holdsLease()) {
      return Optional.empty();
    }
    return node.leaderStatus()
        .filter(it -> it.ready() && it.role().leads())
        .filter(it -> it.timeline().equals(Optional.of(node.timeline())))
        .map(MemberStatus::node);
  }

  private static GateFacts.Commits commits(NodeState node, Instance instance) {
    var primary = node.sync().waitsFor();
    var policy = node.dynamic().synchronous();
    return new GateFacts.Commits(
        primary.map(SyncView.Postgres::requested),
        primary.map(SyncView.Postgres::inUse).orElse(Set.of()),
        primary.flatMap(SyncView.Postgres::proven),
        node.sync().proposal().map(it -> new Intent.RecordSet(it.set())),
        node.sync().proofs().proven(),
        policy.requiresStandby(node.record()),
        policy.under(node.record()).keepsStandby(node.syncSet()),
        policy.mode() == SyncMode.OFF || DemotionRules.isComplete(node, instance));
  }
}
