package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.pooler.PoolerState.Pause;
import dev.matriarch.protocol.pooler.PoolerState.Phase;
import dev.matriarch.protocol.pooler.PoolerState.Routing;
import dev.matriarch.protocol.status.pooler.Hold;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps one PgBouncer process pointed at the primary, and pauses it while the leader asks for that.
 * The agent and the simulator alternate between {@link #next} and {@link #after}.
 */
public final class PoolerRules {
  public static final Duration PAUSE_MAX = Duration.ofSeconds(15);
  public static final Duration COUNT_EVERY = Duration.ofMillis(5);

  /**
   * {@code PAUSE} counts a login that it interrupts as failed, and PgBouncer then rejects clients
   * until {@code server_login_retry} has passed. Logins come in series, so one look is not enough.
   */
  public static final Duration QUIET = Duration.ofMillis(50);

  /** A shorter pause might end before the new primary is ready. */
  private static final Duration PAUSE_MIN = Duration.ofSeconds(5);

  private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

  private PoolerRules() {}

  public static PoolerAction next(PoolerState state, PoolerGoal goal, Duration now) {
    var routing = state.routing();
    var pause = state.pause();
    var primary = goal.primary().or(routing::primary);
    var isCheckDue = now.compareTo(routing.checkAt()) >= 0;
    if (!primary.equals(routing.primary())) {
      return new PoolerAction.Route(primary);
    }
    var hold = goal.hold().filter(it -> it.number() == pause.hold());
    var hasExpired = now.compareTo(pause.deadline()) >= 0;
    var check =
        isCheckDue ? new PoolerAction.Route(primary) : new PoolerAction.Wait(routing.checkAt());
    return switch (pause.phase()) {
      case OPEN -> whileOpen(state, goal, now).orElse(check);
      case BY_OPERATOR -> hold.isEmpty() ? new PoolerAction.Withdraw() : check;
      case PREPARED ->
          hold.isEmpty() || now.plus(PAUSE_MIN).compareTo(pause.deadline()) > 0
              ? new PoolerAction.Withdraw()
              : whilePrepared(pause, hold.get(), now);
      case REQUESTED, CONFIRMED, UNCONFIRMED -> {
        var isOver = goal.primary().isPresent() && hold.isEmpty() && routing.routes();
        if (isOver || hasExpired || goal.isAbandoned()) {
          yield routing.failure().isEmpty() || isCheckDue ? new PoolerAction.Resume() : check;
        }
        if (pause.phase() == Phase.REQUESTED) {
          yield new PoolerAction.Pause();
        }
        yield isCheckDue || routing.checkAt().compareTo(pause.deadline()) < 0
            ? check
            : new PoolerAction.Wait(pause.deadline());
      }
    };
  }

  private static Optional<PoolerAction> whileOpen(
      PoolerState state, PoolerGoal goal, Duration now) {
    if (!state.routing().routes()) {
      return Optional.empty();
    }
    if (state.routing().isStale()) {
      return Optional.of(new PoolerAction.Evict());
    }
    return goal.hold()
        .filter(it -> it.number() != state.pause().hold() && !goal.isAbandoned())
        .map(it ->
            new PoolerAction.Prepare(
                it.number(), now.plus(PAUSE_MAX).plusMillis(it.extraMs().orElse(0L))));
  }

  private static PoolerAction whilePrepared(Pause pause, Hold hold, Duration now) {
    var countAt = pause.countedAt().plus(COUNT_EVERY);
    if (now.compareTo(countAt) >= 0) {
      return new PoolerAction.CountLogins();
    }
    var isQuiet =
        pause.quietSince().filter(it -> pause.countedAt().minus(it).compareTo(QUIET) >= 0);
    return hold.isDue() && isQuiet.isPresent()
        ? new PoolerAction.Pause()
        : new PoolerAction.Wait(countAt);
  }

  public static PoolerState after(
      PoolerState state, PoolerAction.Work work, PoolerResult result, Duration now) {
    return new PoolerState(
        routing(state.routing(), work, result, now), pause(state.pause(), work, result, now));
  }

  private static Routing routing(
      Routing before, PoolerAction.Work work, PoolerResult result, Duration now) {
    var primary = work instanceof PoolerAction.Route(var wanted) ? wanted : before.primary();
    var isEvicted = work instanceof PoolerAction.Evict && result instanceof PoolerResult.Done;
    var isStale = before.isStale() && !isEvicted;
    var checkAt = now.plus(CHECK_EVERY);
    return switch (result) {
      case PoolerResult.Routed(var target) ->
          new Routing(
              primary,
              target,
              Optional.empty(),
              checkAt,
              // An earlier agent may have changed the target and died.
              isStale || (target.isPresent() && !target.equals(before.target())));
      case PoolerResult.Failed(var why) ->
          new Routing(primary, before.target(), Optional.of(why), checkAt, isStale);
      case PoolerResult.Done _,
          PoolerResult.Logins _,
          PoolerResult.Pending _,
          PoolerResult.PausedByOperator _ ->
          new Routing(primary, before.target(), before.failure(), before.checkAt(), isStale);
    };
  }

  private static Pause pause(
      Pause before, PoolerAction.Work work, PoolerResult result, Duration now) {
    var failed = result instanceof PoolerResult.Failed;
    var isOperators = result instanceof PoolerResult.PausedByOperator;
    return switch (work) {
      // The console that waited for the answer was closed for this.
      case PoolerAction.Route _ ->
          before.phase() == Phase.REQUESTED ? before.in(Phase.UNCONFIRMED) : before;
      // KILL pauses a database.
      case PoolerAction.Evict _ ->
          failed ? Pause.of(Phase.UNCONFIRMED, before.hold(), now) : before;
      case PoolerAction.Prepare(var hold, var deadline) ->
          Pause.of(
              failed ? Phase.OPEN : isOperators ? Phase.BY_OPERATOR : Phase.PREPARED,
              hold,
              deadline);
      // Nothing was paused, so it may prepare again if the hold was only out of sight.
      case PoolerAction.Withdraw _ -> Pause.of(Phase.OPEN, 0, now);
      case PoolerAction.CountLogins _ -> {
        var isQuiet = result.equals(new PoolerResult.Logins(0));
        var since = Optional.of(before.quietSince().orElse(now)).filter(_ -> isQuiet);
        // An expired deadline withdraws the hold file.
        var deadline = failed ? now : before.deadline();
        yield new Pause(before.phase(), before.hold(), deadline, since, now);
      }
      case PoolerAction.Pause _ ->
          before.in(
              switch (result) {
                case PoolerResult.Done _ -> Phase.CONFIRMED;
                case PoolerResult.Pending _ -> Phase.REQUESTED;
                case PoolerResult.PausedByOperator _ -> Phase.BY_OPERATOR;
                case PoolerResult.Failed _, PoolerResult.Routed _, PoolerResult.Logins _ ->
                    Phase.UNCONFIRMED;
              });
      case PoolerAction.Resume _ ->
          failed ? Pause.of(Phase.UNCONFIRMED, before.hold(), now) : before.in(Phase.OPEN);
    };
  }
}
