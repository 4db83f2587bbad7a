package dev.matriarch.protocol.lifecycle.procedure;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.server.ObservationRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.request.Replacement.Stage;
import dev.matriarch.protocol.lifecycle.state.request.Tasks;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.Procedure;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Admits one {@link Procedure} at a time, and does for it what replaces the data of a paused
 * cluster: stopping PostgreSQL, swapping the data directory, and proposing the new data.
 */
public final class ProcedureRules {
  private static final Duration REPEAT_AFTER = Duration.ofMillis(500);
  private static final Duration MARGIN = Duration.ofSeconds(20);
  static final String BECAUSE = "the cluster's data is being replaced";
  private static final String NOT_PAUSED = "the cluster is not paused";

  private ProcedureRules() {}

  public static void take(NodeTurn turn, NodeInput.OfProcedure input) {
    switch (input) {
      case NodeInput.ProcedureAsked(_, var id, var procedure) -> admit(turn, id, procedure);
      case NodeInput.ProcedureEnded(_, var procedure) -> ended(turn, procedure);
      case NodeInput.ServerStopAsked(_, var id) -> begin(turn, id, new Stage.Stopping(id));
      case NodeInput.SwapAsked(_, var id, var directory, var generation) ->
          begin(turn, id, new Stage.SwapDue(id, directory, generation));
      case NodeInput.SwapEnded(_, var outcome) -> swapped(turn, outcome);
      case NodeInput.ProposalAsked(_, var id, var change) -> {
        var until = turn.after(MARGIN).plus(turn.dynamic.ttl()).plus(turn.dynamic.loopWait());
        begin(turn, id, new Stage.Proposing(id, change, until, Optional.of(turn.now)));
      }
      case NodeInput.ProposalDecided(_, var change, var verdict) -> decided(turn, change, verdict);
    }
  }

  private static void admit(NodeTurn turn, long id, Procedure procedure) {
    var running = new TreeMap<NodeId, String>();
    for (var member : turn.members.all().values()) {
      member
          .procedure()
          .filter(it -> !member.node().equals(turn.member.id()) && !procedure.mayRunBeside(it))
          .ifPresent(it -> running.put(member.node(), it));
    }
    turn.replacement.procedure().ifPresent(it -> running.put(turn.member.id(), it.command()));
    if (running.isEmpty()) {
      turn.replacement = turn.replacement.withProcedure(Optional.of(procedure));
      answer(turn, id, OperatorAnswer.Result.DONE, "");
    } else {
      answer(
          turn,
          id,
          OperatorAnswer.Result.BUSY,
          "%s %s. Wait until it has ended."
              .formatted(running.firstKey(), Procedure.describe(running.firstEntry().getValue())));
    }
  }

  private static void ended(NodeTurn turn, Procedure procedure) {
    if (turn.replacement.procedure().orElse(procedure) == procedure) {
      turn.replacement = turn.replacement.withProcedure(Optional.empty());
      if (turn.replacement.stage() instanceof Stage.Stopped) {
        enter(turn, new Stage.Idle());
      }
    }
  }

  private static void begin(NodeTurn turn, long id, Stage next) {
    var stage = turn.replacement.stage();
    if (stage instanceof Stage.Idle || stage instanceof Stage.Stopped) {
      enter(turn, next);
    } else {
      answer(turn, id, OperatorAnswer.Result.BUSY, BECAUSE);
    }
  }

  public static void advance(NodeTurn turn) {
    switch (turn.replacement.stage()) {
      case Stage.Idle _, Stage.Swapping _ -> {}
      case Stage.Stopping(var request) -> {
        if (!turn.node().isPaused()) {
          fail(turn, request, NOT_PAUSED);
        } else if (isSettled(turn) && turn.instance().isDown()) {
          enter(turn, new Stage.Stopped());
          answer(turn, request, OperatorAnswer.Result.DONE, "");
        }
      }
      case Stage.Stopped() -> {
        if (!turn.node().isPaused()) {
          enter(turn, new Stage.Idle());
        }
      }
      case Stage.SwapDue due -> swap(turn, due);
      case Stage.Proposing proposing -> propose(turn, proposing);
    }
  }

  static boolean isSettled(NodeTurn turn) {
    return turn.work.isIdle() && !(turn.instance() instanceof Instance.Unobserved);
  }

  public static void stopFailed(NodeTurn turn, String reason) {
    if (turn.replacement.stage() instanceof Stage.Stopping(var request)) {
      fail(turn, request, reason);
    }
  }

  private static void swap(NodeTurn turn, Stage.SwapDue due) {
    if (!turn.node().isPaused()) {
      fail(turn, due.request(), NOT_PAUSED);
    } else if (isSettled(turn) && !turn.instance().isDown()) {
      fail(turn, due.request(), "PostgreSQL is running");
    } else if (isSettled(turn) && !UpgradedDataRules.isAdopting(turn)) {
      var effect = GatedEffects.swap(turn, due.directory(), due.generation());
      if (effect.isEmpty()) {
        fail(turn, due.request(), turn.failures.refusal().orElseThrow().text());
        return;
      }
      // No start that the old data was waiting for may run the new data before it is accepted.
      turn.work = turn.work.withoutRestart();
      turn.tasks = Tasks.NONE;
      turn.replacement = turn.replacement.withGeneration(Optional.of(due.generation()));
      enter(turn, new Stage.Swapping(due.request()));
      turn.emit(effect.get());
    }
  }

  private static void swapped(NodeTurn turn, Outcome outcome) {
    if (turn.replacement.stage() instanceof Stage.Swapping(var request)) {
      ObservationRules.directoryChanged(turn);
      switch (outcome) {
        case Outcome.Done _ -> succeed(turn, request);
        case Outcome.Failed(var reason) -> fail(turn, request, reason);
      }
    }
  }

  private static void propose(NodeTurn turn, Stage.Proposing proposing) {
    var change = proposing.change();
    // A leader that was elected with the new data shows that the change was chosen.
    if (turn.node().record().filter(it -> change.isIn(it) && !it.awaitsFirstLeader()).isPresent()) {
      succeed(turn, proposing.request());
    } else if (proposing.nextAt().filter(turn::hasCome).isPresent()
        && turn.postgres.observed().isPresent()) {
      enter(turn, proposing.at(Optional.empty()));
      ElectionReport.send(turn);
      turn.emit(new NodeEffect.ProposeReplacement(change));
    } else if (turn.hasCome(proposing.until().plus(turn.scaled(MARGIN)))) {
      fail(turn, proposing.request(), "the election did not respond");
    }
  }

  private static void decided(
      NodeTurn turn, RecordChange.Replace change, ElectionEffect.Verdict verdict) {
    if (turn.replacement.stage() instanceof Stage.Proposing proposing
        && proposing.change().equals(change)) {
      switch (verdict) {
        case ElectionEffect.Verdict.Chosen _ -> succeed(turn, proposing.request());
        case ElectionEffect.Verdict.Refused(var reason) -> repeat(turn, proposing, reason);
        case ElectionEffect.Verdict.Unknown(var reason) -> repeat(turn, proposing, reason);
      }
    }
  }

  private static void repeat(NodeTurn turn, Stage.Proposing proposing, String reason) {
    if (turn.hasCome(proposing.until()) || reason.equals(RecordChange.Replace.OVERTAKEN)) {
      fail(turn, proposing.request(), reason);
    } else {
      enter(turn, proposing.at(Optional.of(turn.now.plus(REPEAT_AFTER))));
    }
  }

  public static boolean isSwapping(NodeTurn turn) {
    return turn.replacement.stage() instanceof Stage.Swapping;
  }

  private static void succeed(NodeTurn turn, long request) {
    enter(turn, new Stage.Idle());
    answer(turn, request, OperatorAnswer.Result.DONE, "");
  }

  private static void fail(NodeTurn turn, long request, String reason) {
    turn.replacement = turn.replacement.in(new Stage.Idle()).withGeneration(Optional.empty());
    answer(turn, request, OperatorAnswer.Result.FAILED, reason);
  }

  private static void enter(NodeTurn turn, Stage stage) {
    turn.replacement = turn.replacement.in(stage);
  }

  private static void answer(NodeTurn turn, long id, OperatorAnswer.Result result, String text) {
    turn.emitLast(new NodeEffect.Answer(id, new OperatorAnswer(result, text)));
  }
}
