package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.standby.UpstreamRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Cures;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.Stall;
import dev.matriarch.protocol.lifecycle.state.server.Streak;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;

/**
 * Repairs a running server with the cheapest step that may help: a new replication connection, a
 * restart, then a clone. Each step needs evidence that the server is not merely slow, and waits
 * longer each time.
 */
public final class CureRules {

  private static final Duration RECONNECT_AFTER = Duration.ofSeconds(30);
  private static final Duration RESTART_AFTER = Duration.ofMinutes(2);
  private static final Duration FIRST_BACKOFF = Duration.ofMinutes(1);
  private static final int DOUBLINGS = 6;
  private static final Duration FORGOTTEN_AFTER = Duration.ofHours(2);
  private static final Duration CHECK_HOLDS = Duration.ofSeconds(30);

  /** A standby is started this often without a wait, and then after 2 to 16 s. */
  private static final int FREE_STARTS = 5;

  private static final Duration START_BACKOFF = Duration.ofMillis(125);
  private static final int START_DOUBLINGS = 7;
  private static final Duration STARTED_AFTER = Duration.ofSeconds(10);

  private CureRules() {}

  /** Delays a step that is likely to fail, and repairs the server if nothing else is to be done. */
  public static Decision amend(NodeTurn turn, HaView view, Decision intended) {
    if (view.instance().isDown() || view.instance().runsAsPrimary()) {
      turn.cures = turn.cures.needing(Optional.empty());
    }
    var node = turn.node();
    // PostgreSQL would stop by itself, but only within a minute, and not if the directory was
    // moved.
    if (node.postgres().observed().filter(Observation::lostLockFile).isPresent()
        && isUndisturbed(node)
        && !(intended instanceof Decision.Resign)) {
      return new Decision.Stop(true, "postmaster.pid is missing from the data directory");
    }
    return switch (intended) {
      case Decision.Stay _ when isUndisturbed(node) && hasRole(view) ->
          cure(turn, view).orElse(intended);
      case Decision.StartStandby start when start.upstream().isPresent() -> paced(turn, start);
      case Decision.Stop(var kind, _)
          when kind == Decision.Stop.Kind.FOR_HIGHER_LIMITS
              && isUndisturbed(node)
              && hasRole(view) ->
          wouldStart(turn)
              ? intended
              : new Decision.Stay(
                  "checking that PostgreSQL would start with the primary's higher parameter"
                      + " values");
      // An interrupted rewind costs a clone.
      case Decision.Rewind(var source, _)
          when node.members().of(source).flatMap(Access::of).filter(Access::unstable).isPresent() ->
          new Decision.Stay("waiting for %s to stay up before running pg_rewind".formatted(source));
      case Decision.Stop _ when turn.work.isIdle() && ReachRules.isOutage(node, turn.now) -> {
        countStop(turn);
        yield intended;
      }
      default -> intended;
    };
  }

  /** No operator, procedure or operation is at work on the server. */
  static boolean isUndisturbed(NodeState node) {
    return node.work().isIdle()
        && !node.isLeftToOperator()
        && !node.stop().asked()
        && node.switchover().isEmpty()
        && node.upgrade().outage().isEmpty()
        && node.replacement().procedure().isEmpty();
  }

  private static boolean hasRole(HaView view) {
    var instance = view.instance();
    var runs =
        instance instanceof Instance.Primary
            || instance instanceof Instance.Standby
            || instance instanceof Instance.Unresponsive;
    var follows =
        (view.goal() instanceof Goal.Standby || view.goal() instanceof Goal.StandbyLeader)
            && view.fenceState() == HaView.FenceState.OPEN
            && view.goal().nextLeader().isEmpty();
    return runs
        && (instance.runsAsPrimary() ? view.goal() instanceof Goal.Primary : follows)
        && view.lease()
            .known()
            .filter(it -> it.systemIdentifier().isPresent() && !instance.isForeignTo(it))
            .isPresent();
  }

  static boolean mayStop(NodeState node, Duration now) {
    return hasWaited(node.cures().stops(), now);
  }

  private static boolean hasWaited(Streak streak, Duration now) {
    return !streak.isWithin(streak.backoff(FIRST_BACKOFF, DOUBLINGS), now);
  }

  private static void countStop(NodeTurn turn) {
    turn.cures = turn.cures.withStops(turn.cures.stops().again(FORGOTTEN_AFTER, turn.now));
  }

  private static Optional<Decision> cure(NodeTurn turn, HaView view) {
    var node = turn.node();
    // The policy would wait for an answer to the status query, which only the restart brings.
    if (view.task().equals(Optional.of(NodeTask.RESTART)) && LoginRules.outage(node).isPresent()) {
      return Optional.of(new Decision.Stop(false, "a restart was requested"));
    }
    reconnectIfSilent(turn, node);
    var fault =
        failingLogins(node, view)
            .or(() -> stuckReplication(node, view, turn.now))
            .filter(_ -> mayStop(node, turn.now));
    var why = fault.or(turn.cures::needed);
    if (why.isEmpty()) {
      turn.cures = turn.cures.with(Cures.Check.NONE);
      return Optional.empty();
    }
    if (!wouldStart(turn)) {
      return Optional.empty();
    }
    if (fault.isPresent()) {
      turn.warn("restarting PostgreSQL: " + fault.get());
      condemnIfDamaged(turn, node, fault.get());
      countStop(turn);
    }
    turn.cures = turn.cures.with(Cures.Check.NONE);
    turn.tasks = turn.tasks.asked().isEmpty() ? turn.tasks.ask(NodeTask.RESTART) : turn.tasks;
    return Optional.of(new Decision.Stop(false, why.get()));
  }

  /** A primary with a healthy successor steps down instead. */
  private static Optional<String> failingLogins(NodeState node, HaView view) {
    var timeout = node.dynamic().commitTimeout();
    return node.health()
        .logins()
        .failedFor(timeout)
        .filter(it -> it.fault().needsRestart() && timeout.isPositive())
        .filter(_ -> node.writes().disk().space().filter(WalSpace::isFull).isEmpty())
        .filter(_ ->
            !view.instance().runsAsPrimary()
                || view.writePath() instanceof WritePathVerdict.RemainLeader)
        .flatMap(_ -> LoginRules.outage(node));
  }

  /** The standby has waited this long for WAL that a healthy and reachable leader has. */
  private static Optional<Stall> starved(NodeState node, Duration time, Duration now) {
    return node.rejoining()
        .stall()
        .filter(it -> it.hasLasted(time, now) && !node.receivesOnlyFromArchive())
        .filter(_ ->
            node.health().logins().accepted().filter(LoginAnswer.Accepted::awaitsWal).isPresent())
        .filter(_ -> hasHealthyLeader(node));
  }

  private static boolean hasHealthyLeader(NodeState node) {
    return node.leaderStatus()
        .filter(it -> node.health().reach().reaches(it.node()))
        .flatMap(Access::of)
        .filter(Access::admits)
        .isPresent();
  }

  private static void reconnectIfSilent(NodeTurn turn, NodeState node) {
    if (starved(node, RECONNECT_AFTER, turn.now).isPresent()
        && node.postgres()
            .standby()
            .flatMap(InstanceStatus.Standby::walReceiver)
            .flatMap(InstanceStatus.WalReceiver::silence)
            .filter(it -> it.compareTo(RECONNECT_AFTER) >= 0)
            .isPresent()
        && hasWaited(turn.cures.reconnects(), turn.now)) {
      turn.warn("no WAL has arrived for %d s; reconnecting".formatted(RECONNECT_AFTER.toSeconds()));
      turn.cures =
          turn.cures.withReconnects(turn.cures.reconnects().again(FORGOTTEN_AFTER, turn.now));
      UpstreamRules.reconnect(turn);
    }
  }

  /** Once for each stall that neither the comparison of the WAL nor PostgreSQL's log explains. */
  private static Optional<String> stuckReplication(NodeState node, HaView view, Duration now) {
    return starved(node, RESTART_AFTER, now)
        .filter(it -> it.cause().isEmpty() && node.rejoining().obstacle().isEmpty())
        .filter(it -> node.cures().stops().last().compareTo(it.since()) < 0)
        .filter(_ -> view.rejoin().equals(Optional.of(Rejoin.FOLLOW)))
        .filter(_ -> node.postgres().standby().filter(it -> !it.isStreaming()).isPresent())
        .map(_ -> "the standby does not stream, although it could follow the leader");
  }

  /** Damage that has outlasted a restart, and that the leader does not share, needs a clone. */
  private static void condemnIfDamaged(NodeTurn turn, NodeState node, String why) {
    if (turn.health.logins().fault().equals(Optional.of(LoginFault.DAMAGED))
        && turn.cures.stops().isWithin(FORGOTTEN_AFTER, turn.now)
        && !turn.rejoining.isNewCopy()
        && hasHealthyLeader(node)) {
      var against = new OperationResult.Against(node.leader().orElseThrow(), node.term());
      turn.rejoining =
          turn.rejoining.judged(
              new OperationResult.Learned.WalCompared(Rejoin.CLONE, against, Optional.of(why)),
              turn.now);
    }
  }

  /** As before an operator's restart: open sessions are better than a server that stays down. */
  private static boolean wouldStart(NodeTurn turn) {
    var check = turn.cures.check();
    if (!turn.hasCome(check.until())) {
      return check.failure().isEmpty();
    }
    if (!check.running()) {
      turn.cures = turn.cures.with(new Cures.Check(true, check.failure(), check.until()));
      turn.emit(new NodeEffect.CheckStart());
    }
    return false;
  }

  public static void startChecked(NodeTurn turn, Optional<String> failure) {
    turn.cures = turn.cures.with(new Cures.Check(false, failure, turn.now.plus(CHECK_HOLDS)));
  }

  /** A start that fails has its own delay. This one is for a server that exits soon after it. */
  private static Decision paced(NodeTurn turn, Decision start) {
    if (turn.work.stoppedByAgent()
        || turn.tasks.asked().isPresent()
        || turn.failures.last().isPresent()) {
      return start;
    }
    var starts = turn.cures.starts();
    var wait = turn.scaled(starts.backoff(START_BACKOFF, START_DOUBLINGS));
    if (starts.count() >= FREE_STARTS && starts.isWithin(wait, turn.now)) {
      return new Decision.Stay("PostgreSQL keeps exiting; waiting before the next start");
    }
    turn.cures =
        turn.cures.withStarts(starts.again(wait.plus(turn.scaled(STARTED_AFTER)), turn.now));
    return start;
  }

  public static Optional<Condition> condition(NodeState node) {
    return node.cures()
        .check()
        .failure()
        .map(it ->
            ConditionCode.OPERATION_FAILED.of(
                "PostgreSQL needs a restart, but would fail to start: " + ServerLog.redacted(it)));
  }
}
