package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.leadership.LeadershipRules;
import dev.matriarch.protocol.lifecycle.report.DutyRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.Switchover;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverStep;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.lifecycle.stop.ClusterStopRules;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.sync.SlotRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.EarlyFollowing;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.SwitchoverPolicy;
import dev.matriarch.protocol.operator.SwitchoverView;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.prewarm.PrewarmRules;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Runs the {@link SwitchoverStep steps} of a switchover, and undoes them when one fails. */
public final class SwitchoverRules {
  /** Standbys move within a few hundred milliseconds. Without them clients wait longer. */
  private static final Duration STANDBYS_TIMEOUT = Duration.ofSeconds(2);

  /** Long enough to send a WAL segment of 16 MB at 50 Mbit/s. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(3);

  private final NodeTurn turn;
  private final Switchover current;
  private final Switchover.Plan plan;
  private final NodeId successor;

  private SwitchoverRules(NodeTurn turn, Switchover current) {
    this.turn = turn;
    this.current = current;
    plan = current.plan();
    successor = plan.successor();
  }

  public static void asked(NodeTurn turn, NodeInput.SwitchoverAsked asked) {
    if (asked.request().kind() == SwitchoverRequest.Kind.FAILOVER) {
      turn.switchover
          .filter(it -> it.step() == SwitchoverStep.AWAIT_PREWARM)
          .filter(_ ->
              !(SwitchoverPolicy.judge(asked.request(), view(turn.node()))
                  instanceof SwitchoverPolicy.Verdict.Refuse))
          .ifPresent(it -> new SwitchoverRules(turn, it).fail("a failover was requested"));
    }
    var node = turn.node();
    var request = asked.request();
    var self = node.self();
    Consumer<OperatorAnswer> refuse = it -> turn.emitLast(new NodeEffect.Answer(asked.id(), it));
    var replacing = request.forced().filter(_ -> WriteRules.remainsWithoutCommits(node, turn.now));
    var byMode = node.record().flatMap(it -> SwitchoverPolicy.modeRefusal(request, it));
    if (node.switchover().isPresent()) {
      refuse.accept(OperatorAnswer.busy());
    } else if (byMode.isPresent()) {
      refuse.accept(OperatorAnswer.notPossible(byMode.get()));
    } else if (asked.elsewhere()) {
      start(turn, asked, request.candidate().orElse(self), SwitchoverStep.THROUGH_ETCD);
    } else if (node.leader().isEmpty() && request.forced().equals(Optional.of(self))) {
      SwitchoverPolicy.obstacleToForce(self, node.effectiveTags())
          .or(() -> ForcedLoss.refusal(node, request))
          .ifPresentOrElse(refuse, () -> start(turn, asked, self, SwitchoverStep.WITHOUT_LEADER));
    } else if (replacing.filter(it -> WriteRules.couldSucceed(node, it)).isPresent()) {
      start(turn, asked, replacing.get(), SwitchoverStep.ON_FAILED_LEADER);
    } else if (replacing.isPresent() && !node.servesAsLeader()) {
      refuse.accept(
          OperatorAnswer.notPossible(
              "failover is not possible: %s cannot take over from %s. See `matriarch explain`."
                  .formatted(replacing.get(), self)));
    } else {
      var steps =
          node.followsSource() ? SwitchoverStep.ON_STANDBY_LEADER : SwitchoverStep.ON_LEADER;
      switch (SwitchoverPolicy.judge(request, view(node))) {
        case SwitchoverPolicy.Verdict.Refuse(var answer) -> {
          turn.info("%s refused: %s".formatted(request.kind().noun(), answer.text()));
          refuse.accept(answer);
        }
        case SwitchoverPolicy.Verdict.HandOver(var successor) ->
            start(turn, asked, successor, steps);
        case SwitchoverPolicy.Verdict.AwaitCatchUp(var successor, _) ->
            start(turn, asked, successor, steps);
      }
    }
  }

  private static void start(
      NodeTurn turn,
      NodeInput.SwitchoverAsked asked,
      NodeId successor,
      List<SwitchoverStep> steps) {
    var plan =
        new Switchover.Plan(
            asked.id(),
            asked.request(),
            successor,
            steps,
            turn.node().term(),
            turn.now,
            asked.stopTimeout(),
            archiveWarning(turn.node(), successor));
    plan.archiveWarning().ifPresent(it -> turn.warn(asked.request().kind().noun() + ": " + it));
    new SwitchoverRules(turn, new Switchover(plan, turn.now)).begin();
  }

  /** It is no refusal: a broken archive may be the reason for leaving this leader. */
  private static Optional<String> archiveWarning(NodeState node, NodeId successor) {
    var lacksWal =
        node.members().of(successor).flatMap(MemberStatus::conditions).orElse(List.of()).stream()
            .anyMatch(it -> it.has(ConditionCode.UNARCHIVED_WAL_MISSING));
    return lacksWal
        ? node.leader().map(it -> SwitchoverPolicy.archiveWarning(successor.value(), it.value()))
        : Optional.empty();
  }

  public static void advance(NodeTurn turn) {
    turn.switchover.ifPresent(it -> new SwitchoverRules(turn, it).check());
    turn.switchover.ifPresent(it -> new SwitchoverRules(turn, it).cancelIfHopeless());
  }

  private void begin() {
    turn.switchover = Optional.of(current);
    switch (current.step()) {
      case CHECKPOINT -> {
        turn.info("starting a %s to %s".formatted(plan.request().kind().noun(), successor));
        check();
      }
      case MOVE_STANDBYS -> {
        PlannedStopRules.announce(turn, PlannedStop.Cause.SWITCHOVER);
        turn.handover =
            EarlyFollowing.of(successor, others(turn.node()).values(), turn.node().syncSet())
                .map(it -> new SwitchoverOrder(successor, Optional.of(it), Optional.empty()));
      }
      case AWAIT_PREWARM -> {
        risingWarmth()
            .ifPresent(it ->
                turn.info(
                    "switchover: waiting up to %d s for %s to prewarm its cache, which is %d%% warm"
                        .formatted(prewarmWait().toSeconds(), successor, it.percent())));
        check();
      }
      case CHECK_SUCCESSOR, AWAIT_QUORUM, HOLD_CLIENTS -> check();
      case STEP_DOWN -> {
        stepDown();
        proceed();
      }
      case FORCE_ELECTION, AWAIT_PRIMARY, AWAIT_OTHER_AGENT -> {}
    }
  }

  /** Ends the current step if it has succeeded or failed. */
  private void check() {
    var patience = OperatorAnswer.timeout(turn.dynamic.loopWait());
    switch (current.step()) {
      case STEP_DOWN -> {}
      case FORCE_ELECTION -> {
        if (ClusterStopRules.delaysElection(turn.node()) && !hasLasted(patience)) {
          return;
        }
        turn.warn("manual failover: forcing this member to become the leader; commits may be lost");
        // Last, so that the election first learns that this member yields to no other.
        turn.emitLast(
            new NodeEffect.ForceElection("manual failover", !plan.request().skipsFetch()));
        proceed();
      }
      case CHECKPOINT -> awaitCheckpoint();
      case CHECK_SUCCESSOR -> proceedUnlessRefused();
      case AWAIT_PREWARM -> {
        if (risingWarmth().isEmpty()) {
          proceed();
        }
      }
      case AWAIT_QUORUM -> {
        if (isUrgent() || !isQuorumGrowing(turn.node()) || hasLasted(STANDBYS_TIMEOUT)) {
          proceed();
        }
      }
      case MOVE_STANDBYS -> {
        if (notMoved().isEmpty() || hasLasted(STANDBYS_TIMEOUT)) {
          proceedUnlessRefused();
        }
      }
      case HOLD_CLIENTS -> awaitHold();
      // A stop that has begun cannot be taken back, so the wait includes it.
      case AWAIT_PRIMARY -> awaitPrimary(patience.plus(plan.stopTimeout()));
      case AWAIT_OTHER_AGENT -> {
        var primary = newLeader().filter(this::isPrimary);
        if (primary.isPresent()) {
          end(
              OperatorAnswer.done(
                  plan.request().kind(),
                  plan.request().candidate().orElse(primary.get()),
                  primary.get()));
        } else if (hasLasted(patience.plus(prewarmWait())) && !isCarriedOutElsewhere()) {
          fail("the leader did not step down. See the leader's log.");
        }
      }
    }
  }

  private boolean isCarriedOutElsewhere() {
    return others(turn.node()).values().stream()
        .flatMap(it -> it.conditions().orElse(List.of()).stream())
        .anyMatch(SwitchoverNote::matches);
  }

  private Duration prewarmWait() {
    return PrewarmRules.longestWait(plan.request(), turn.dynamic);
  }

  /** The successor's warmth, as long as the switchover waits for it. */
  private Optional<Warmth> risingWarmth() {
    return turn.members
        .of(successor)
        .flatMap(MemberStatus::warmth)
        .filter(Warmth::isRising)
        .filter(_ ->
            !hasLasted(prewarmWait())
                && turn.node().holdsLease()
                && !turn.stop.asked()
                && !turn.node().isLost(successor, turn.now));
  }

  private boolean isUrgent() {
    return plan.request().kind() == SwitchoverRequest.Kind.FAILOVER;
  }

  /** Whether a streaming standby that qualifies for the quorum is not in it yet. */
  private static boolean isQuorumGrowing(NodeState node) {
    var policy = node.syncPolicy(node.self());
    var members =
        node.syncSet().stream()
            .flatMap(it -> it.members().stream())
            .map(Incarnation::node)
            .toList();
    return policy.mode() == SyncMode.QUORUM
        && others(node).values().stream()
            .filter(it -> it.streams() && it.tags().replicateFrom().isEmpty())
            .filter(it -> it.tags().syncPriority() > 0 && policy.placement().admits(it.node()))
            .anyMatch(it -> !members.contains(it.node()));
  }

  private void awaitCheckpoint() {
    if (!PlannedStopRules.awaitCheckpoint(turn, PlannedStop.Cause.SWITCHOVER)) {
      return;
    }
    var ended = turn.plannedStop.flatMap(PlannedStop::checkpoint);
    if (ended.isPresent() && ended.get() instanceof Outcome.Failed(var reason)) {
      fail(reason);
    } else {
      proceed();
    }
  }

  private void awaitHold() {
    switch (PlannedStopRules.await(turn, PlannedStop.Cause.SWITCHOVER, isUrgent())) {
      case PlannedStopRules.Verdict.Wait() -> {}
      case PlannedStopRules.Verdict.Proceed() -> proceedUnlessRefused();
      case PlannedStopRules.Verdict.Refuse(var why) ->
          cancel(OperatorAnswer.notPossible("switchover is not possible: " + why));
    }
  }

  private void stepDown() {
    var missing = notMoved();
    if (!missing.isEmpty()) {
      turn.info("switchover: %s are not replicating from %s yet".formatted(missing, successor));
    }
    turn.info("switchover: stepping down in favor of " + successor);
    var standbys = turn.handover.flatMap(SwitchoverOrder::standbys);
    var isClose =
        missing.isEmpty() && EarlyFollowing.isClose(successor, standbys, view(turn.node()));
    var mode = isClose ? StopMode.HAND_OVER_ONCE_WRITTEN : StopMode.HAND_OVER_ONCE_SENT;
    turn.handover = Optional.of(new SwitchoverOrder(successor, standbys, Optional.of(mode)));
  }

  private void awaitPrimary(Duration timeout) {
    var leader = newLeader();
    var self = turn.member.id();
    var fetching =
        turn.node()
            .orders()
            .fetch()
            .flatMap(_ -> turn.reported.local().flatMap(LocalPostgres::position))
            .map(it -> current.fetchingFrom(it, turn.now))
            .filter(it -> !it.equals(current));
    if (leader.equals(Optional.of(self)) && !self.equals(successor)) {
      var why =
          current.elected() ? "was elected but not promoted" : "did not win the election in time";
      fail("%s %s; %s is the leader again".formatted(successor, why, self));
    } else if (leader.filter(this::isPrimary).isPresent()) {
      var done = OperatorAnswer.done(plan.request().kind(), successor, leader.get());
      var warning =
          leader.get().equals(successor) ? plan.archiveWarning() : Optional.<String>empty();
      end(done.withNote(current.loss()).withNote(warning));
    } else if (fetching.isPresent()) {
      turn.switchover = fetching;
    } else if (hasLasted(timeout)) {
      fail("no member was promoted in time");
    } else if (leader.equals(Optional.of(successor)) && !current.elected()) {
      var loss = self.equals(successor) ? ForcedLoss.of(turn.node()) : Optional.<String>empty();
      loss.ifPresent(it -> turn.warn("manual failover: " + it));
      turn.switchover = Optional.of(current.withSuccessorElected(loss));
    }
  }

  /** A failure before the lease is released costs no more than an interruption. */
  private void cancelIfHopeless() {
    if (turn.handover.isEmpty() || LeadershipRules.isReleasing(turn)) {
      return;
    }
    var instance = turn.instance();
    var isUnclean =
        instance instanceof Instance.Killed
            || (instance instanceof Instance.Stopped(_, _, var how)
                && how == Instance.Shutdown.PRIMARY_UNCLEAN);
    // A successor that falls silent during the stop gets longer: the exit of many sessions can take
    // all CPUs for seconds, and canceling would not save them.
    var isLost =
        turn.node().isLost(successor, turn.now)
            && (!turn.handover.get().isDue()
                || turn.node().isLost(successor, current.since())
                || turn.election
                    .present()
                    .isLost(successor, turn.dynamic.detection().suspicion(), turn.now));
    if (isLost || isUnclean) {
      var why = isLost ? successor + " is unreachable" : "PostgreSQL did not shut down cleanly";
      turn.warn("switchover canceled: " + why);
      fail("%s; %s remains the leader".formatted(why, turn.member.id()));
    }
  }

  /** The successor may have fallen behind or gone during the step. */
  private void proceedUnlessRefused() {
    // After a reload the primary has to be observed before it can be judged.
    if (turn.postgres.observed().isEmpty()) {
      return;
    }
    var same =
        new SwitchoverRequest(
            plan.request().kind(), plan.request().leader(), Optional.of(successor));
    switch (SwitchoverPolicy.judge(same, view(turn.node()))) {
      case SwitchoverPolicy.Verdict.HandOver _ -> proceed();
      case SwitchoverPolicy.Verdict.AwaitCatchUp(_, var refusal) -> {
        if (hasLasted(CATCH_UP_TIMEOUT)) {
          cancel(refusal);
        }
      }
      case SwitchoverPolicy.Verdict.Refuse(var answer) -> cancel(answer);
    }
  }

  private void proceed() {
    new SwitchoverRules(turn, current.next(turn.now)).begin();
  }

  private void fail(String why) {
    cancel(OperatorAnswer.failed(plan.request().kind(), why));
  }

  private void cancel(OperatorAnswer answer) {
    for (var step : plan.steps().subList(0, current.index() + 1).reversed()) {
      switch (step.undo()) {
        case NOTHING -> {}
        case WITHDRAW_ORDER -> turn.handover = Optional.empty();
      }
    }
    end(answer);
  }

  private void end(OperatorAnswer answer) {
    turn.info("%s: %s".formatted(plan.request().kind().noun(), answer.text()));
    turn.switchover = Optional.empty();
    turn.emitLast(
        new NodeEffect.Answer(
            plan.id(), PlannedStopRules.withNotes(turn, PlannedStop.Cause.SWITCHOVER, answer)));
  }

  private boolean hasLasted(Duration timeout) {
    return turn.hasCome(current.since().plus(timeout));
  }

  private List<NodeId> notMoved() {
    return turn.handover.flatMap(SwitchoverOrder::standbys).stream()
        .flatMap(it -> it.standbys().stream())
        .filter(it ->
            turn.members
                .of(it)
                .filter(status -> !status.upstream().equals(Optional.of(successor)))
                .isPresent())
        .toList();
  }

  private Optional<NodeId> newLeader() {
    var node = turn.node();
    return node.leader().filter(_ -> node.term() != plan.term());
  }

  private boolean isPrimary(NodeId leader) {
    var node = turn.node();
    return leader.equals(node.self())
        ? node.servesAsLeader()
        : node.members()
            .of(leader)
            .filter(it -> it.role().leads() && it.runsOn(node.timeline()))
            .isPresent();
  }

  private static SortedMap<NodeId, MemberStatus> others(NodeState node) {
    var others = new TreeMap<>(node.members().all());
    others.remove(node.self());
    return others;
  }

  private static SwitchoverView view(NodeState node) {
    return new SwitchoverView(
        node.self(),
        node.servesAsLeader(),
        node.postgres()
            .primary()
            .map(InstanceStatus.Primary::flushed)
            .or(() ->
                node.postgres()
                    .standby()
                    .filter(_ -> node.followsSource())
                    .map(it -> it.position().lsn())),
        others(node),
        node.members().confirmed(node.postgres().status()),
        node.syncSet(),
        node.dynamic().synchronous().mode(),
        node.dynamic().maximumLagOnFailoverBytes(),
        node.readings().storeFailure(),
        !node.followsSource(),
        DutyRules.of(node),
        SlotRules.keptLogical(node),
        node.readings().tags().site());
  }
}
