package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.lifecycle.operation.OperationRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.Restart;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgState;
import java.time.Duration;
import java.util.Optional;

/** Answers an operator's restart from the results of its operations. */
public final class RestartRules {
  /** A server that is still down after this long keeps failing for an earlier reason. */
  private static final Duration RETRIED = Duration.ofSeconds(5);

  private RestartRules() {}

  public static void asked(NodeTurn turn, NodeInput.RestartAsked asked) {
    var refusal = Request.RESTART.refusal(turn.node().mode()).flatMap(RestartRules::failed);
    if (refusal.isPresent()) {
      turn.emitLast(new NodeEffect.Answer(asked.id(), refusal.get()));
      return;
    }
    var started = turn.postgres.status().map(InstanceStatus::startedAt);
    turn.restart =
        Optional.of(
            new Restart(
                asked.id(),
                turn.now,
                turn.now.plus(asked.timeout()),
                started,
                true,
                Optional.empty()));
    begin(turn);
  }

  public static void begin(NodeTurn turn) {
    var restart = turn.restart.filter(Restart::isHeldBack);
    if (restart.isEmpty()) {
      return;
    }
    switch (PlannedStopRules.await(turn, PlannedStop.Cause.RESTART, false)) {
      case PlannedStopRules.Verdict.Wait() -> {}
      case PlannedStopRules.Verdict.Proceed() -> {
        turn.restart = restart.map(it -> it.begun(turn.now));
        OperationRules.asked(turn, NodeTask.RESTART);
      }
      case PlannedStopRules.Verdict.Refuse(var why) ->
          end(
              turn,
              restart.get(),
              new OperatorAnswer(
                  OperatorAnswer.Result.FAILED, "PostgreSQL was not restarted: " + why));
    }
  }

  public static void advance(NodeTurn turn) {
    turn.restart
        .filter(it -> !it.isHeldBack())
        .ifPresent(restart -> answer(turn, restart).ifPresent(it -> end(turn, restart, it)));
  }

  private static void end(NodeTurn turn, Restart restart, OperatorAnswer answer) {
    turn.restart = Optional.empty();
    turn.emitLast(
        new NodeEffect.Answer(
            restart.id(), PlannedStopRules.withNotes(turn, PlannedStop.Cause.RESTART, answer)));
  }

  private static Optional<OperatorAnswer> answer(NodeTurn turn, Restart restart) {
    var started = turn.postgres.status().map(InstanceStatus::startedAt);
    var isPending = turn.tasks.asked().equals(Optional.of(NodeTask.RESTART));
    if (!isPending
        && turn.reported.state() == PgState.RUNNING
        && started.isPresent()
        && !started.equals(restart.startedBefore())) {
      return Optional.of(new OperatorAnswer(OperatorAnswer.Result.DONE, OperatorAnswer.RESTARTED));
    }
    var instance = turn.instance();
    var hasWaited = turn.work.isIdle() && turn.hasCome(restart.since().plus(RETRIED));
    var failure = turn.failures.last().filter(_ -> restart.failed().isPresent() || hasWaited);
    if (restart.failed().equals(Optional.of(Operation.STOP))) {
      return failed("could not restart PostgreSQL: " + failure.orElse("shutdown failed"));
    }
    if (instance instanceof Instance.Unusable(var reason, _)) {
      return failed("could not start PostgreSQL again: " + reason);
    }
    // A start that has timed out may still succeed, as long as the server runs.
    if (failure.isPresent() && instance.isDown()) {
      return failed("could not start PostgreSQL again: " + failure.get());
    }
    return Optional.of(
            new OperatorAnswer(
                OperatorAnswer.Result.UNKNOWN,
                "PostgreSQL has not started again yet"
                    + failure.map(": "::concat).orElse(". See the agent's log.")))
        .filter(_ -> turn.hasCome(restart.until()));
  }

  private static Optional<OperatorAnswer> failed(String text) {
    return Optional.of(new OperatorAnswer(OperatorAnswer.Result.FAILED, text));
  }
}
