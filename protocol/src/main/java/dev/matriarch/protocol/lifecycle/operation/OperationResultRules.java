package dev.matriarch.protocol.lifecycle.operation;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.procedure.ProcedureRules;
import dev.matriarch.protocol.lifecycle.server.ObservationRules;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.state.server.KnownData;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.Rejoining;
import dev.matriarch.protocol.lifecycle.state.server.WalFence;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;

/** What is known after an operation has ended, and when it may be tried again. */
public final class OperationResultRules {
  private static final Duration RETRY = Duration.ofSeconds(2);

  /** Observing a hung server takes seconds, and the failed stop must be remembered that long. */
  private static final Duration RETRY_STOP = Duration.ofSeconds(10);

  private static final Duration RETRY_COPY_MAX = Duration.ofMinutes(10);

  /** A reload takes effect a moment after its signal. */
  private static final Duration FOLLOWED = Duration.ofMillis(500);

  private static final int RECOVERIES_MAX = 3;

  private OperationResultRules() {}

  public static void ended(NodeTurn turn, OperationResult result, boolean postmasterRuns) {
    turn.work = turn.work.ended();
    turn.walFence = turn.walFence.with(WalFence.Gate.PASSED);
    switch (result.outcome()) {
      case Outcome.Done _ -> done(turn, result.operation());
      case Outcome.Failed(var reason) -> failed(turn, result, reason, postmasterRuns);
    }
    // Without a session, an outdated upstream setting cannot be seen, so it is written again.
    if (result.operation() == Operation.COMPARE_WAL
        && turn.instance() instanceof Instance.Starting) {
      turn.walFence = turn.walFence.withUnknownUpstream();
    }
    turn.postgres = turn.postgres.changed();
    if (!result.operation().keepsPosition()) {
      ObservationRules.invalidate(turn);
    }
    if (result.operation().wal() == Operation.Wal.RECEIVED_ONCE_OPEN) {
      turn.rejoining = turn.rejoining.dataChanged();
    }
    learn(turn, result.learned());
    turn.observe();
  }

  private static void done(NodeTurn turn, Operation operation) {
    turn.retries = turn.retries.allow(operation);
    turn.failures = turn.failures.succeeded(operation);
    switch (operation) {
      case FOLLOW -> turn.retries = turn.retries.delay(operation, turn.after(FOLLOWED));
      case STOP -> turn.postgres = turn.postgres.exited();
      // It accepts connections, and the other members need not wait for the next observation.
      case START_PRIMARY -> turn.reported = turn.reported.running();
      case CRASH_RECOVERY -> turn.retries = turn.retries.withFailedRecoveries(0);
      case REWIND -> turn.rejoining = turn.rejoining.with(Optional.empty());
      case CLONE -> {
        turn.retries = turn.retries.allowCopy();
        turn.rejoining = turn.rejoining.copied();
      }
      default -> {}
    }
  }

  private static void failed(
      NodeTurn turn, OperationResult result, String reason, boolean postmasterRuns) {
    var operation = result.operation();
    turn.failures = turn.failures.failed(operation, reason);
    turn.tasks = turn.tasks.failed(operation);
    if (operation == Operation.FOLLOW) {
      turn.walFence = turn.walFence.withUnknownUpstream();
    }
    if (operation == Operation.STOP) {
      ProcedureRules.stopFailed(turn, reason);
    }
    turn.restart =
        turn.restart.map(it -> operation.state().isPresent() ? it.failed(operation) : it);
    var leads =
        turn.node().lease() instanceof LeaseView.Mine(_, var until, _)
            && until.compareTo(turn.after(ElectionTiming.GUARDIAN_MARGIN)) > 0;
    if (leads && WritePathRules.isCrash(operation, true, postmasterRuns)) {
      ObservationRules.countCrash(turn);
    }
    var wait =
        switch (operation) {
          case STOP -> RETRY_STOP;
          case FENCE, FETCH -> ElectionTiming.FENCE_RETRY;
          case CLONE, CUSTOM_BOOTSTRAP -> copyFailed(turn);
          default -> RETRY;
        };
    turn.retries = turn.retries.delay(operation, turn.after(wait));
    // A copy would do no better on a full disk, or on a host that lets no server run.
    if (operation == Operation.CRASH_RECOVERY
        && !turn.stop.asked()
        && !turn.writes.isDiskFull()
        && !(result.learned() instanceof OperationResult.Learned.NotAttempted)) {
      recoveryFailed(turn);
    }
  }

  /**
   * The wait doubles: a copy that always fails would keep the network and the leader's disk busy.
   */
  private static Duration copyFailed(NodeTurn turn) {
    var wait = RETRY.multipliedBy(1L << Math.min(turn.retries.failedCopies(), 20));
    turn.retries = turn.retries.copyFailed();
    return wait.compareTo(RETRY_COPY_MAX) < 0 ? wait : RETRY_COPY_MAX;
  }

  /** Data that crash recovery repeatedly fails to repair has to be cloned. */
  private static void recoveryFailed(NodeTurn turn) {
    var count = turn.retries.failedRecoveries() + 1;
    turn.retries = turn.retries.withFailedRecoveries(count % RECOVERIES_MAX);
    if (count >= RECOVERIES_MAX) {
      var node = turn.node();
      var why = Optional.of("crash recovery has failed repeatedly");
      turn.rejoining = turn.rejoining.dataChanged();
      node.leader()
          .ifPresent(it ->
              learn(
                  turn,
                  new OperationResult.Learned.WalCompared(
                      Rejoin.CLONE, new OperationResult.Against(it, node.term()), why)));
    }
  }

  private static void learn(NodeTurn turn, OperationResult.Learned learned) {
    switch (learned) {
      case OperationResult.Learned.Nothing _, OperationResult.Learned.NotAttempted _ -> {}
      case OperationResult.Learned.Repaired(var compared) -> {
        turn.walFence = turn.walFence.withUnknownUpstream();
        learn(turn, compared);
      }
      case OperationResult.Learned.WalCompared walCompared ->
          turn.rejoining = turn.rejoining.judged(walCompared, turn.now);
      case OperationResult.Learned.NeedsArchive found -> learn(turn, StallRules.judge(turn, found));
      case OperationResult.Learned.Restored() -> turn.rejoining = Rejoining.UNKNOWN;
      case OperationResult.Learned.StuckInKernel() -> {
        // An observation that hangs may be in progress, and the next one would wait for it.
        var killed =
            new Observation(
                0,
                new Observation.Seen.Killed(),
                Optional.empty(),
                false,
                turn.postgres.incarnation());
        turn.postgres = turn.postgres.with(Optional.of(killed));
      }
      case OperationResult.Learned.Open() -> turn.walFence = turn.walFence.opened();
      case OperationResult.Learned.Closed() -> turn.walFence = turn.walFence.closed();
      case OperationResult.Learned.Measured(var position, var whole, var covers) -> {
        turn.walFence = turn.walFence.measured(position, whole);
        turn.postgres =
            turn.postgres.with(
                new KnownData.Measured(turn.postgres.data().systemIdentifier(), position, covers));
        turn.rejoining = turn.rejoining.measured();
      }
      case OperationResult.Learned.Refused(var why) ->
          turn.eligibility = turn.eligibility.refused(why, turn.endOfBackOff());
      case OperationResult.Learned.DataIdAssigned(var id) ->
          turn.postgres = turn.postgres.numbered(id);
    }
  }
}
