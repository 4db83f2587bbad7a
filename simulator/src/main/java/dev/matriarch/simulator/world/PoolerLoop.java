package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.stop.PoolerView;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerGoal;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.PoolerState;
import dev.matriarch.protocol.pooler.ReloadRules;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;

/**
 * Runs an agent's {@link PoolerRules} and {@link ReloadRules}. The agent may die or freeze after
 * any action.
 */
final class PoolerLoop {
  private final Host host;
  private final World<?> world;
  private final Dice dice;
  private final Supervisor supervisor;
  private final PgBouncer pooler;
  private PoolerState state;
  private PoolerGoal goal = PoolerGoal.NONE;
  private ReloadRules.Schedule schedule = ReloadRules.Schedule.NONE;
  private long turn;
  private boolean isWorking;

  PoolerLoop(Host host, Supervisor supervisor, PgBouncer pooler) {
    this.host = host;
    this.supervisor = supervisor;
    this.pooler = pooler;
    world = host.world;
    dice = world.clients.dice;
    state =
        pooler
            .note
            .map(it -> PoolerState.takingOver(it.hold(), it.deadline(), host.now()))
            .orElse(PoolerState.INITIAL);
    pooler.note.ifPresent(_ -> world.marks.reached(ClientMark.PAUSE_TAKEN_OVER));
    pooler.isAgentHolding = () -> state.pause().phase() != PoolerState.Phase.OPEN;
    runIn(0);
  }

  void look(NodeState node) {
    var next = PoolerView.of(node, host.address);
    if (world.mutation == Mutation.RESUMED_WITHOUT_A_PRIMARY) {
      next = new PoolerGoal(next.primary().or(goal::primary), next.hold(), next.isAbandoned());
    }
    if (!next.equals(goal)) {
      goal = next;
      if (!isWorking) {
        runIn(0);
      }
    }
  }

  private void runIn(long delayUs) {
    var thisTurn = ++turn;
    host.agent()
        .later(
            delayUs,
            () -> {
              if (turn == thisTurn && !supervisor.hasStopped()) {
                run();
              }
            });
  }

  private void run() {
    switch (PoolerRules.next(state, goal, host.now())) {
      case PoolerAction.Wait(var until) -> runIn(host.clock.untilUs(until, world.time.nowUs()) + 1);
      case PoolerAction.Work work -> {
        var result = perform(work);
        isWorking = true;
        host.agent()
            .later(
                result instanceof PoolerResult.Pending ? 20_000 : dice.between(100, 4_000),
                () -> ended(work, result));
        var isStep =
            !(work instanceof PoolerAction.Route
                || work instanceof PoolerAction.CountLogins
                || result instanceof PoolerResult.Pending);
        if (isStep) {
          host.note(() -> "PgBouncer: %s".formatted(work.getClass().getSimpleName()));
          ambush(work);
        }
      }
    }
  }

  private void ambush(PoolerAction.Work after) {
    var isAimed =
        world.mutation == Mutation.NO_RESUME_SCRIPT && after instanceof PoolerAction.Pause;
    if (world.injectsFaults
        && (isAimed || dice.hits(after instanceof PoolerAction.Pause ? 0.15 : 0.03))) {
      var forUs =
          isAimed || dice.hits(0.3)
              ? dice.between(14_000_000, 18_000_000)
              : dice.between(1_000, 2_000_000);
      if (dice.hits(0.5)) {
        host.restartAgent(forUs);
      } else {
        host.agent().pause(forUs);
      }
    }
  }

  private void ended(PoolerAction.Work work, PoolerResult result) {
    var before = state.report();
    state = PoolerRules.after(state, work, result, host.now());
    isWorking = false;
    var report = state.report();
    if (!report.equals(before)) {
      var told =
          world.mutation == Mutation.STOPPED_BEFORE_THE_PAUSE && report.holds()
              ? new PoolerReport(PoolerReport.State.PAUSED, report.hold())
              : report;
      supervisor.take(now -> new NodeInput.PoolersReported(now, List.of(told)));
    }
    runIn(0);
  }

  private PoolerResult perform(PoolerAction.Work work) {
    var phase = state.pause().phase();
    if (work instanceof PoolerAction.Route(var primary)) {
      pooler.revision += isFault(0.02) ? 1 : 0;
      primary.ifPresent(pooler::write);
    }
    // A PAUSE that fails may have been sent. KILL is not modeled.
    if (isFault(0.01)
        && !(work instanceof PoolerAction.Evict || work instanceof PoolerAction.Withdraw)) {
      return new PoolerResult.Failed("the console does not answer");
    }
    switch (work) {
      case PoolerAction.Route(var primary) -> {
        primary.flatMap(_ -> pooler.file).ifPresent(this::reloadIfDue);
        return new PoolerResult.Routed(pooler.loaded.target());
      }
      case PoolerAction.CountLogins() -> {
        return new PoolerResult.Logins(dice.hits(0.02) ? 1 : 0);
      }
      case PoolerAction.Prepare(var hold, var deadline) -> {
        if (pooler.isPaused()) {
          return new PoolerResult.PausedByOperator();
        }
        pooler.prepare(new PgBouncer.Note(hold, deadline));
      }
      case PoolerAction.Pause() -> {
        if (phase == PoolerState.Phase.PREPARED) {
          pooler.pause();
        }
        if (!pooler.isDrained()) {
          return pooler.isPaused()
              ? new PoolerResult.Pending()
              : new PoolerResult.Failed("restarted");
        }
      }
      case PoolerAction.Withdraw() -> pooler.note = Optional.empty();
      case PoolerAction.Resume() -> pooler.resume();
      case PoolerAction.Evict() -> {}
    }
    return new PoolerResult.Done();
  }

  /** A reload that fails reports no error. */
  private void reloadIfDue(ReloadRules.Wanted wanted) {
    var observed = new ReloadRules.Observed(pooler.loaded, false, false);
    schedule = schedule.seeing(wanted, observed, host.now());
    var reloads =
        switch (ReloadRules.next(wanted, observed, schedule, host.now())) {
          case WAIT -> false;
          case RELOAD_IF_QUIET -> dice.hits(0.3);
          case REROUTE, RELOAD -> true;
        };
    if (reloads) {
      schedule = schedule.reloaded(false, host.now());
      if (!isFault(0.1)) {
        pooler.reload();
      }
    }
  }

  private boolean isFault(double probability) {
    return world.injectsFaults && dice.hits(probability);
  }
}
