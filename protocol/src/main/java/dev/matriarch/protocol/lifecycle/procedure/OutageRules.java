package dev.matriarch.protocol.lifecycle.procedure;

import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade.Outage;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.sync.StandbyRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.HashSet;
import java.util.Optional;

/**
 * The outage of a major upgrade. The leader holds the clients, stops its primary, and keeps the
 * lease while the data is converted. The data directory is not changed, so if anything fails the
 * primary starts again, or an ordinary failover follows.
 */
public final class OutageRules {
  private OutageRules() {}

  public static void asked(NodeTurn turn, NodeInput.OutageAsked asked) {
    var node = turn.node();
    if (!node.servesAsLeader() || !turn.upgrade.equals(MajorUpgrade.NONE)) {
      var why =
          node.servesAsLeader()
              ? "an earlier upgrade has not ended"
              : node.self() + " is not running as the primary";
      turn.emitLast(new NodeEffect.Answer(asked.id(), OperatorAnswer.notPossible(why)));
      return;
    }
    set(
        turn,
        new Outage(asked.id(), node.term(), asked.limit(), Outage.Stage.HOLDING_CLIENTS, turn.now));
  }

  public static void advance(NodeTurn turn) {
    if (turn.upgrade.outage().isEmpty()) {
      return;
    }
    var outage = turn.upgrade.outage().get();
    if (outage.stage() == Outage.Stage.PROPOSED) {
      // This node may hear the verdict before it hears that its lease is gone.
      if (!leads(turn, outage) && !UpgradedDataRules.isAsking(turn)) {
        turn.upgrade = turn.upgrade.withOutage(Optional.empty());
      }
      return;
    }
    obstacle(turn, outage).ifPresent(it -> abort(turn, it));
    if (turn.upgrade.outage().isPresent() && outage.stage() == Outage.Stage.HOLDING_CLIENTS) {
      switch (PlannedStopRules.await(turn, PlannedStop.Cause.UPGRADE, false)) {
        case PlannedStopRules.Verdict.Wait() -> {}
        case PlannedStopRules.Verdict.Proceed() ->
            set(turn, outage.in(Outage.Stage.STOPPED, turn.now.plus(outage.limit())));
        case PlannedStopRules.Verdict.Refuse(var why) -> abort(turn, why);
      }
    }
  }

  private static Optional<String> obstacle(NodeTurn turn, Outage outage) {
    var node = turn.node();
    if (!leads(turn, outage)) {
      return Optional.of(node.self() + " has lost the leader lease");
    }
    if (node.isLeftToOperator() || node.dynamic().standbyCluster().isPresent()) {
      return Optional.of("the cluster was paused, or its mode was changed");
    }
    if (turn.stop.asked() || turn.switchover.isPresent() || turn.restart.isPresent()) {
      return Optional.of("a shutdown, a switchover or a restart was requested");
    }
    if (turn.instance().isDown() && turn.postgres.shutDownAt().isEmpty()) {
      return Optional.of("PostgreSQL did not shut down cleanly");
    }
    return outage.stage() == Outage.Stage.STOPPED && turn.hasCome(outage.until())
        ? Optional.of(
            "the outage has reached its limit of %d s".formatted(outage.limit().toSeconds()))
        : Optional.empty();
  }

  private static boolean leads(NodeTurn turn, Outage outage) {
    return turn.node().holdsLease() && turn.node().term() == outage.term();
  }

  /** Does nothing once the upgrade is proposed. */
  public static void abort(NodeTurn turn, String why) {
    turn.upgrade
        .outage()
        .filter(it -> it.stage() != Outage.Stage.PROPOSED)
        .ifPresent(it -> {
          turn.warn("aborting the upgrade: " + why);
          turn.upgrade = turn.upgrade.withOutage(Optional.empty());
          turn.emitLast(
              new NodeEffect.Answer(
                  it.id(), new OperatorAnswer(OperatorAnswer.Result.FAILED, why)));
        });
  }

  /** Proposes the upgrade if {@code data} has every commit, and returns whether it did. */
  static boolean propose(NodeTurn turn, PreparedUpgrade data) {
    advance(turn);
    var outage = turn.upgrade.outage().filter(it -> it.stage() == Outage.Stage.STOPPED);
    var end = new Position(data.checkpoint().timeline(), data.checkpoint().lsn().next());
    if (outage.isEmpty() || !turn.postgres.shutDownAt().equals(Optional.of(end))) {
      abort(turn, "PostgreSQL has run since the data was converted");
      return false;
    }
    var node = turn.node();
    var holders = node.syncSet().flatMap(it -> ofHolders(node, it, data));
    if (holders.isEmpty() && node.syncPolicy(node.self()).keepsStandby(node.syncSet())) {
      abort(
          turn,
          "no standby that may be synchronous has linked its data. To upgrade without one, set"
              + " synchronous_mode_strict to false");
      return false;
    }
    set(turn, outage.get().in(Outage.Stage.PROPOSED, outage.get().until()));
    ElectionReport.send(turn);
    turn.emit(
        new NodeEffect.ProposeUpgrade(
            new RecordChange.Upgrade(data.change(), outage.get().term(), holders)));
    turn.emitLast(
        new NodeEffect.Answer(
            outage.get().id(),
            new OperatorAnswer(OperatorAnswer.Result.DONE, "the upgrade is proposed")));
    return true;
  }

  /**
   * The synchronous set for the converted data: the members that hold it, with the other holders if
   * these are too few.
   */
  private static Optional<SyncSet> ofHolders(NodeState node, SyncSet before, PreparedUpgrade data) {
    var holders = data.change().holders();
    var members = new HashSet<>(before.members());
    members.removeIf(it -> !holders.contains(it.node()) || isOutdated(node, it));
    for (var holder : holders) {
      if (members.size() < before.copies()
          && members.stream().noneMatch(it -> it.node().equals(holder))
          && StandbyRules.tags(node, holder).syncPriority() > 0) {
        node.members()
            .of(holder)
            .flatMap(MemberStatus::incarnation)
            .filter(Incarnation::isAssigned)
            .ifPresent(it -> members.add(new Incarnation(holder, it)));
      }
    }
    return members.size() < 2
        ? Optional.empty()
        : Optional.of(new SyncSet(members, Math.min(before.copies(), members.size())));
  }

  /** Whether the member has had other data since the set named it. */
  private static boolean isOutdated(NodeState node, Incarnation named) {
    return node.members()
        .of(named.node())
        .flatMap(MemberStatus::incarnation)
        .filter(it -> it != named.number())
        .isPresent();
  }

  private static void set(NodeTurn turn, Outage outage) {
    turn.upgrade = turn.upgrade.withOutage(Optional.of(outage));
  }
}
