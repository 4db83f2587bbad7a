package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.health.CommitRules;
import dev.matriarch.protocol.lifecycle.health.CureRules;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.health.ReachRules;
import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.leadership.LeadershipRules;
import dev.matriarch.protocol.lifecycle.leadership.VirtualIpRules;
import dev.matriarch.protocol.lifecycle.leadership.YieldRules;
import dev.matriarch.protocol.lifecycle.operation.OperationResultRules;
import dev.matriarch.protocol.lifecycle.operation.OperationRules;
import dev.matriarch.protocol.lifecycle.procedure.OutageRules;
import dev.matriarch.protocol.lifecycle.procedure.ProcedureRules;
import dev.matriarch.protocol.lifecycle.procedure.ServerOwner;
import dev.matriarch.protocol.lifecycle.procedure.UpgradedDataRules;
import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.request.AgentStopRules;
import dev.matriarch.protocol.lifecycle.request.RestartRules;
import dev.matriarch.protocol.lifecycle.request.SwitchoverRules;
import dev.matriarch.protocol.lifecycle.server.FileRules;
import dev.matriarch.protocol.lifecycle.server.GuardianWatchRules;
import dev.matriarch.protocol.lifecycle.server.ObservationRules;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.standby.AheadRules;
import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.standby.RebuildRules;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.lifecycle.state.request.Replacement;
import dev.matriarch.protocol.lifecycle.stop.ClusterStopRules;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.sync.DemotionRules;
import dev.matriarch.protocol.lifecycle.sync.SlotRules;
import dev.matriarch.protocol.lifecycle.sync.SyncRules;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.MaintenanceRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Makes every decision about the local PostgreSQL. The agent and the simulator run it.
 *
 * <p>An input updates the state and, as a rule, ends with {@link NodeEffect.PrepareDecision}. The
 * caller gives the guardian its order and answers with {@link NodeInput.Decide}, so every decision
 * rests on what the guardian has actually been told.
 *
 * @param settings reads the dynamic configuration of a cluster record; must be pure
 * @param timeScale 1 in the agent. The simulator has short leases, and shortens waits to match
 */
public record NodeMachine(
    Function<Map<String, Object>, DynamicSettings> settings, double timeScale, SafetyGate gate) {
  public NodeMachine(Function<Map<String, Object>, DynamicSettings> settings, double timeScale) {
    this(settings, timeScale, SafetyGate.COMPLETE);
  }

  public NodeState started(LocalMember member) {
    return NodeState.initial(member, settings.apply(member.bootstrapConfig()));
  }

  public NodeStep step(NodeState state, NodeInput input) {
    var turn = turn(state, input.now());
    if (take(turn, input)) {
      turn.emit(new NodeEffect.PrepareDecision(GuardianWatchRules.order(turn.node(), turn.now)));
    }
    return turn.result();
  }

  NodeTurn turn(NodeState state, Duration now) {
    return new NodeTurn(
        settings, timeScale, (turn, intent) -> gate.refusal(intent, GateView.of(turn)), state, now);
  }

  /** Whether the agent may restart now without interrupting work on PostgreSQL. */
  public boolean isIdle(NodeState state, Duration now) {
    return state.upgrade().outage().isEmpty()
        && state.replacement().stage() instanceof Replacement.Stage.Idle
        && MaintenanceRules.isIdle(PolicyView.of(turn(state, now)));
  }

  /** Returns whether a decision is due. */
  private static boolean take(NodeTurn turn, NodeInput input) {
    switch (input) {
      case NodeInput.Decide(_, var readings) -> {
        decide(turn, readings);
        return false;
      }
      case NodeInput.Leadership(_, var view) -> {
        return LeadershipRules.heard(turn, view);
      }
      case NodeInput.MembersHeard(_, var members) -> {
        turn.members = turn.members.heard(members);
        turn.election
            .view()
            .lease()
            .known()
            .flatMap(ClusterRecord::members)
            .ifPresent(it -> turn.members = turn.members.withoutRemoved(it));
        return turn.work.isIdle(); // a decision would only delay the operation in progress
      }
      case NodeInput.WalReceived(_, var end) -> {
        turn.postgres = turn.postgres.with(turn.postgres.observed().map(it -> it.received(end)));
        ElectionReport.send(turn); // the election waits for this, and for nothing else
        return false;
      }
      case NodeInput.LoginTried(_, var answer) -> {
        turn.health = turn.health.with(turn.health.logins().answered(answer, turn.now));
        return false; // the next poll is soon enough
      }
      case NodeInput.PeerTried(_, var member, var connected) -> {
        turn.health = turn.health.with(turn.health.reach().tried(member, connected));
        return false;
      }
      case NodeInput.RestartNeeded(_, var why) -> turn.cures = turn.cures.needing(Optional.of(why));
      case NodeInput.StartChecked(_, var failure) -> CureRules.startChecked(turn, failure);
      case NodeInput.Poll _ -> turn.observe();
      case NodeInput.Changed _ -> {}
      case NodeInput.Observed(_, var look, var runs) -> ObservationRules.observed(turn, look, runs);
      case NodeInput.ShutDown(_, var id, var checkpoint) ->
          ObservationRules.shutDown(turn, id, checkpoint);
      case NodeInput.PostmasterExited(_, var byGuardian) ->
          ObservationRules.exited(turn, byGuardian);
      case NodeInput.AdoptionEnded _ -> turn.guardian = turn.guardian.adoptionEnded();
      case NodeInput.AboutToFollow _ -> OperationRules.aboutToFollow(turn);
      case NodeInput.OperationEnded(_, var result, var runs) ->
          OperationResultRules.ended(turn, result, runs);
      case NodeInput.SyncWorkEnded(_, var failed) -> SyncRules.workEnded(turn, failed);
      case NodeInput.SyncSetDecided(_, var verdict) -> SyncRules.decided(turn, verdict);
      case NodeInput.CommitTried(_, var attempt, var answer) ->
          CommitRules.tried(turn, attempt, answer);
      case NodeInput.LoadChecked(_, var waits) -> CommitRules.loadChecked(turn, waits);
      case NodeInput.SpaceMeasured(_, var space) ->
          turn.writes = turn.writes.with(turn.writes.disk().measured(space));
      case NodeInput.CheckpointEnded(_, var how) -> PlannedStopRules.checkpointEnded(turn, how);
      case NodeInput.CauseLogged(_, var cause) -> StallRules.logged(turn, cause);
      case NodeInput.TransactionsListed(_, var oldest) -> PlannedStopRules.listed(turn, oldest);
      case NodeInput.SlotsListed(_, var slots) -> SlotRules.listed(turn, slots);
      case NodeInput.PoolersReported(_, var poolers) -> turn.clients = turn.clients.with(poolers);
      case NodeInput.AddressGone(_, var since) -> VirtualIpRules.gone(turn, since);
      case NodeInput.StopAsked _ -> AgentStopRules.asked(turn);
      case NodeInput.TaskAsked(_, var task) -> OperationRules.asked(turn, task);
      case NodeInput.RestartAsked asked -> RestartRules.asked(turn, asked);
      case NodeInput.SwitchoverAsked asked -> SwitchoverRules.asked(turn, asked);
      case NodeInput.OutageAsked asked -> OutageRules.asked(turn, asked);
      case NodeInput.OutageCanceled(_, var why) -> OutageRules.abort(turn, why);
      case NodeInput.UpgradePrepared(_, var data) -> UpgradedDataRules.prepared(turn, data);
      case NodeInput.UpgradeDecided(_, var verdict) -> UpgradedDataRules.decided(turn, verdict);
      case NodeInput.UpgradeSettled _ -> UpgradedDataRules.settled(turn);
      case NodeInput.OfProcedure it -> ProcedureRules.take(turn, it);
    }
    return true;
  }

  /**
   * Makes one decision. The order matters: each rule sees the state that earlier rules have left,
   * and the caller performs the effects in the order in which they are emitted.
   */
  private static void decide(NodeTurn turn, HostObservations readings) {
    // The readings come first, because the rules below use them. If an election needs a fence, a
    // running clone or rewind must not end by connecting to the old leader.
    GuardianWatchRules.read(turn, readings);
    if (turn.election.view().orders().fenceFor().isPresent()) {
      turn.walFence = turn.walFence.closeGate();
    }
    VirtualIpRules.advance(turn);

    // Requests advance before the policy runs, because they set its goal and task or restrict its
    // decision. An upgrade's data is adopted only after its outage has ended, and a procedure does
    // not swap the data directory during an adoption.
    OutageRules.advance(turn);
    UpgradedDataRules.advance(turn);
    ProcedureRules.advance(turn);
    AgentStopRules.advance(turn);
    SwitchoverRules.advance(turn);
    RestartRules.begin(turn);
    RebuildRules.cancelOnLeader(turn);

    // The policy's other inputs: whether the primary can commit, where a standby gets its WAL, and
    // the settings that logical slots need. Test commits end once a switchover, above, has given
    // its order.
    ReachRules.advance(turn);
    WriteRules.judge(turn);
    FeedRules.advance(turn);
    SlotRules.advance(turn);
    YieldRules.advance(turn);

    PromotionRules.advance(turn);
    FileRules.advance(turn);
    var view = PolicyView.of(turn);
    // In a pause or before an adoption, the agent exits before the policy could stop PostgreSQL.
    if (turn.stop.asked()
        && (MaintenanceRules.leavesRunning(view) || AgentStopRules.isUnadopted(turn.node(), view))
        && !ProcedureRules.isSwapping(turn)) {
      turn.emit(new NodeEffect.Stopped(true));
      return;
    }

    var decision = amendedPolicy(turn, view);

    // The election must know which standbys commits wait for before it is asked, below, to change
    // the synchronous set.
    SyncRules.read(turn);
    ElectionReport.send(turn);

    // The log gets the state on which the decision was based. While the lease is being released
    // only a stop may begin: a start or promotion could finish without the lease.
    turn.emit(new NodeEffect.Decided(decision, turn.node()));
    if (decision instanceof Decision.Stop || !LeadershipRules.isReleasing(turn)) {
      carryOut(turn, decision);
    }

    // Background work follows the decision, so that the synchronous set is left alone if an
    // operation has just begun.
    LeadershipRules.recordFork(turn);
    SyncRules.advance(turn);
    DemotionRules.advance(turn);

    // The published status reflects all of the above. A restart is answered from the new state, and
    // an answered request ends its pause of PgBouncer in the same status. The agent may exit only
    // after that status is published.
    turn.reported = MemberReport.next(turn.node(), turn.now);
    LoginRules.advance(turn, view.instance());
    RestartRules.advance(turn);
    PlannedStopRules.finish(turn);
    turn.emit(new NodeEffect.Publish(decision, PollInterval.next(turn, decision)));
    AgentStopRules.finish(turn, view.instance());
  }

  /** Each line amends the decision of the lines above it. */
  private static Decision amendedPolicy(NodeTurn turn, HaView view) {
    var decision = HaPolicy.decide(view);
    decision = AheadRules.restrict(turn.node(), view, decision);
    decision = CureRules.amend(turn, view, decision);
    decision = PromotionRules.restrict(turn, view, decision);
    // A stopped cluster is paused too, and the policy would forbid its stops and starts.
    decision = ClusterStopRules.restrict(turn.node(), view, decision);
    // The policy knows nothing of restores and upgrades. While one of them owns the data directory,
    // the only operation allowed is a stop.
    decision = ServerOwner.restrict(turn, decision);
    return RebuildRules.restrict(turn, view.instance(), decision);
  }

  static void carryOut(NodeTurn turn, Decision decision) {
    switch (decision) {
      case Decision.Identify identify -> LeadershipRules.identify(turn, identify);
      case Decision.ReleaseLease releaseLease -> {
        if (VirtualIpRules.areGone(turn)) {
          LeadershipRules.release(turn, releaseLease);
        }
      }
      case Decision.Resign _ -> LeadershipRules.resign(turn);
      default -> {
        // A leader that may not become the primary makes way for another member.
        if (!OperationRules.begin(turn, decision) && decision.becomesPrimaryOn().isPresent()) {
          turn.eligibility =
              turn.eligibility.refused(GatedEffects.NOT_PRIMARY, turn.endOfBackOff());
        }
      }
    }
  }
}
