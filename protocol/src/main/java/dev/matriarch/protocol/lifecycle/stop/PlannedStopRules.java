package dev.matriarch.protocol.lifecycle.stop;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop.Cause;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Prepares a stop of the leader's primary that an operator has requested: a checkpoint while
 * clients still write, a look at old transactions, an end to new sessions, and a {@link HoldRules
 * pause of PgBouncer}.
 *
 * <p>Only the request waits for this. The policy still decides in every step, so a fence, a lost
 * lease or failing commits stop the primary without delay.
 */
public final class PlannedStopRules {
  /** The checkpoint is given up this much earlier, which leaves time to list the transactions. */
  private static final Duration LISTING = Duration.ofSeconds(1);

  /**
   * The shipped HAProxy configuration notices a drain within 0.3 s. The rest is for logins that
   * have just begun, which the shutdown would refuse.
   */
  public static final Duration DRAIN = Duration.ofMillis(700);

  /** Whether the request may take its next step. */
  public sealed interface Verdict {
    record Wait() implements Verdict {}

    record Proceed() implements Verdict {}

    record Refuse(String why) implements Verdict {}
  }

  private PlannedStopRules() {}

  /**
   * Begins or continues the whole preparation.
   *
   * @param isUrgent never refuse
   */
  public static Verdict await(NodeTurn turn, Cause cause, boolean isUrgent) {
    if (!awaitCheckpoint(turn, cause) || !awaitDrain(turn, cause)) {
      return new Verdict.Wait();
    }
    return needsHold(turn.node(), cause) ? HoldRules.await(turn, isUrgent) : new Verdict.Proceed();
  }

  /** It comes before the pause of PgBouncer, so that pooled clients do not wait for it. */
  private static boolean awaitDrain(NodeTurn turn, Cause cause) {
    if (!servesUntilStop(turn.node(), cause)) {
      return true;
    }
    var stop = turn.plannedStop.orElseThrow();
    // New sessions are admitted between two attempts to pause.
    var drainedAt =
        stop.drainedAt()
            .or(() -> Optional.of(turn.after(DRAIN)))
            .filter(_ -> !HoldRules.restsBeyond(turn, turn.after(DRAIN)));
    turn.plannedStop = Optional.of(stop.withDrainedAt(drainedAt));
    return drainedAt.filter(turn::hasCome).isPresent();
  }

  /** Whether load balancers should send this member no new sessions. */
  public static boolean drains(NodeState node) {
    return node.plannedStop().flatMap(PlannedStop::drainedAt).isPresent();
  }

  /** Begins or continues the checkpoint, and returns whether the wait for it is over. */
  public static boolean awaitCheckpoint(NodeTurn turn, Cause cause) {
    if (!isPlanned(turn.node(), cause)) {
      return true;
    }
    var limit = checkpointLimit(turn.node(), cause);
    var began = turn.stop.since().filter(_ -> cause == Cause.AGENT_STOP).orElse(turn.now);
    var until = began.plus(turn.scaled(limit));
    if (turn.plannedStop.isEmpty()) {
      turn.plannedStop =
          Optional.of(new PlannedStop(cause, Optional.empty(), until, List.of(), Optional.empty()));
      turn.info("running a checkpoint before the shutdown");
      turn.emit(new NodeEffect.RunCheckpoint(turn.scaled(limit.minus(LISTING))));
    }
    var stop = turn.plannedStop.orElseThrow();
    if (cause == Cause.AGENT_STOP) {
      stop = stop.takenOver(cause, until);
    } else if (stop.cause() != cause) {
      return false;
    }
    if (stop.checkpoint().isEmpty() && turn.hasCome(stop.checkpointUntil())) {
      turn.warn(PlannedStop.LATE_CHECKPOINT.reason());
      stop = stop.with(PlannedStop.LATE_CHECKPOINT);
    }
    turn.plannedStop = Optional.of(stop);
    return stop.checkpoint().isPresent();
  }

  /**
   * Without a synchronous standby, an agent that stops needs the time for its standbys to receive
   * the last commits.
   */
  private static Duration checkpointLimit(NodeState node, Cause cause) {
    return cause == Cause.AGENT_STOP && node.syncSet().filter(it -> it.copies() > 1).isEmpty()
        ? AgentStop.SHORT_CHECKPOINT
        : cause.checkpointLimit();
  }

  /** Lets the members prepare their pause, while a switchover does something else. */
  public static void announce(NodeTurn turn, Cause cause) {
    if (needsHold(turn.node(), cause)) {
      HoldRules.announce(turn);
    }
  }

  private static boolean isPlanned(NodeState node, Cause cause) {
    if (!node.holdsLease()
        || node.reported().role() != PgRole.PRIMARY
        || node.reported().state() != PgState.RUNNING) {
      return false;
    }
    return switch (cause) {
      // If the checkpoint fails, so would the shutdown, and the primary is better left running.
      case SWITCHOVER -> true;
      case RESTART, UPGRADE -> commits(node);
      // When all agents stop at once, the lease may end before a checkpoint does.
      case AGENT_STOP -> commits(node) && !PoolerView.isClusterStopping(node);
    };
  }

  private static boolean servesUntilStop(NodeState node, Cause cause) {
    return node.plannedStop().filter(it -> it.cause() == cause).isPresent()
        && isPlanned(node, cause)
        && commits(node);
  }

  /** A primary that does not commit would never let the transactions end. */
  private static boolean needsHold(NodeState node, Cause cause) {
    return servesUntilStop(node, cause)
        && (cause != Cause.AGENT_STOP || PoolerView.hasOtherCandidate(node))
        && HoldRules.hasPooler(node);
  }

  private static boolean commits(NodeState node) {
    var writes = node.writes().verdict();
    return writes instanceof WritePathVerdict.Fine
        || writes instanceof WritePathVerdict.AwaitDiskCheck;
  }

  public static void checkpointEnded(NodeTurn turn, Outcome outcome) {
    turn.plannedStop = turn.plannedStop.map(it -> it.with(it.checkpoint().orElse(outcome)));
  }

  public static void listed(NodeTurn turn, List<OpenTransaction> transactions) {
    turn.plannedStop = turn.plannedStop.map(it -> it.with(transactions));
  }

  public static void shutdownBegins(NodeTurn turn) {
    aborted(turn).ifPresent(turn::warn);
  }

  /** Adds what clients have noticed to the answer of a request that has succeeded. */
  public static OperatorAnswer withNotes(NodeTurn turn, Cause cause, OperatorAnswer answer) {
    if (answer.result() != OperatorAnswer.Result.DONE
        || turn.plannedStop.filter(it -> it.cause() == cause).isEmpty()) {
      return answer;
    }
    return answer.withNote(HoldRules.skipped(turn)).withNote(aborted(turn));
  }

  private static Optional<String> aborted(NodeTurn turn) {
    return turn.plannedStop
        .map(PlannedStop::transactions)
        .filter(it -> !it.isEmpty())
        .map(it ->
            "transactions that were open just before the shutdown, which aborts them: "
                + OpenTransaction.describe(it));
  }

  /** Ends the preparation, and the pause, of a request that has been answered. */
  public static void finish(NodeTurn turn) {
    turn.plannedStop =
        turn.plannedStop.filter(it ->
            switch (it.cause()) {
              case SWITCHOVER -> turn.switchover.isPresent();
              case RESTART -> turn.restart.isPresent();
              case UPGRADE -> turn.upgrade.outage().isPresent();
              case AGENT_STOP -> true;
            });
    if (turn.plannedStop.isEmpty()) {
      turn.clients = turn.clients.with(Optional.empty());
    }
  }
}
