package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.protocol.restore.RestoreSteps.Action;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Performs what {@link RestoreSteps} decides, as the agent of one member does. */
final class RestoreWork {
  private static final long PATIENCE_US = 6_000_000;
  private static final long REPEAT_AFTER_US = 500_000;

  /** A call that blocks the agent's thread. */
  private record Waiting(String what, long untilUs, BooleanSupplier isOver, Runnable then) {}

  final ElectionHost host;
  final Wal data;

  /** The stored state, which outlives the agent. */
  RestoreState state;

  /** The generation IDs that the restored data has had. Empty while it lies beside the old data. */
  final List<Long> ids = new ArrayList<>();

  private final ElectionWorld world;
  private BooleanSupplier isSameAgent;
  private Optional<Waiting> waiting = Optional.empty();

  RestoreWork(ElectionHost host, Wal data, RestoreState state) {
    this.host = host;
    this.data = data;
    this.state = state;
    world = host.cluster;
    isSameAgent = host.agent.stillLives();
  }

  /** Returns whether the agent can be reached. */
  boolean advance() {
    if (!host.agent.isUp() || host.agent.paused() || node().record().isEmpty()) {
      return false;
    }
    if (!isSameAgent.getAsBoolean()) {
      isSameAgent = host.agent.stillLives();
      waiting = Optional.empty();
      state = state.afterRestart();
      if (state.step().isOutage()) {
        world.marks.reached(ReplacementMark.RESTORE_CONTINUED_IN_THE_OUTAGE);
      }
    }
    if (waiting.isPresent()) {
      look(waiting.get());
    } else if (state.isRunning()) {
      switch (state.step()) {
        case COPYING -> state = state.at(Step.RECOVERING);
        case RECOVERING -> state = state.ready(Optional.empty());
        case READY, STOPPING, REPLACING, DONE, FAILED -> perform(view());
      }
    }
    return true;
  }

  private void perform(NodeView view) {
    var action = RestoreSteps.next(state, view);
    host.note(() -> "the restore: " + action.getClass().getSimpleName());
    switch (action) {
      case Action.TakePrimary() -> {
        var leader = world.host(view.leader().orElseThrow()).agent;
        if (leader.isUp()) {
          leader.supervisor().switchOver(AcceptDataPolicy.switchover(view).orElseThrow(), _ -> {});
        }
        await("the switchover", () -> node().servesAsLeader(), () -> {});
      }
      case Action.Pause(var next) -> {
        state = next;
        if (!node().record().orElseThrow().isPaused()) {
          setPause(true);
        }
      }
      case Action.AwaitPause() ->
          await(
              "the pause", () -> AcceptDataPolicy.pauseObstacle(view(), true).isEmpty(), () -> {});
      case Action.Stop() -> {
        host.postgres.stop(true);
        await("the stop", () -> !host.postgres.runs(), () -> state = state.at(Step.REPLACING));
      }
      case Action.Accept() -> accept(view);
      case Action.Finish() -> state = state.at(Step.DONE);
      case Action.Fail(var reason) -> fail(reason);
      case Action.GiveUp(var reason) -> state = state.halted(Step.FAILED, reason);
    }
  }

  /** As {@code matriarch accept-data}. */
  private void accept(NodeView view) {
    var postgres = host.postgres;
    var offered =
        new OfferedData(data.systemIdentifier(), 0, data.position(), true, postgres.generation);
    if (!ids.isEmpty() && !ids.contains(postgres.generation)) {
      fail("the restored data has been moved aside");
      return;
    }
    if (ids.isEmpty()
        || !AcceptDataPolicy.isAccepted(host.id, view.record().orElseThrow(), offered)) {
      var problems = AcceptDataPolicy.problems(view, true);
      if (postgres.runs() || node().startsDespitePause(host.now()) || !problems.isEmpty()) {
        fail("PostgreSQL is running or starting, or: " + problems);
        return;
      }
      ids.add(world.nextId());
      postgres.provided(data, true, ids.getLast());
      world.commits.forget(); // the operator has given them up
      host.agent.supervisor().proposedGeneration = Optional.of(postgres.generation);
    }
    var change = offered.replacement(postgres.generation, List.of(host.id));
    propose(change, world.time.nowUs() + PATIENCE_US);
  }

  private void propose(RecordChange.Replace change, long untilUs) {
    var request = host.agent.ask(change);
    var repeatAtUs = world.time.nowUs() + REPEAT_AFTER_US;
    await(
        "the verdict",
        () -> world.time.nowUs() >= repeatAtUs && world.referee.verdict(request).isPresent(),
        () -> {
          var verdict = world.referee.verdict(request).orElseThrow();
          if (verdict instanceof ElectionEffect.Verdict.Chosen
              || node()
                  .record()
                  .filter(it -> change.isIn(it) && !it.awaitsFirstLeader())
                  .isPresent()) {
            state = state.at(Step.DONE);
          } else if (world.time.nowUs() > untilUs) {
            fail(verdict.toString());
          } else {
            propose(change, untilUs);
          }
        });
  }

  /** The request goes to the leader, if there is one. */
  void setPause(boolean isPaused) {
    node()
        .leader()
        .map(world::host)
        .orElse(host)
        .agent
        .ask(world.change(isPaused, world.setup.ttlMs()));
  }

  private void fail(String reason) {
    host.note(() -> "the restore stops: " + reason);
    host.agent.supervisor().proposedGeneration = Optional.empty();
    if (RestoreSteps.resumesOnFailure(state, node().record().orElseThrow())) {
      setPause(false);
    }
    state = RestoreSteps.failed(state, reason);
  }

  private void await(String what, BooleanSupplier isOver, Runnable then) {
    waiting = Optional.of(new Waiting(what, world.time.nowUs() + PATIENCE_US, isOver, then));
  }

  private void look(Waiting call) {
    if (call.isOver().getAsBoolean()) {
      waiting = Optional.empty();
      call.then().run();
    } else if (world.time.nowUs() > call.untilUs()) {
      waiting = Optional.empty();
      fail("timed out waiting for " + call.what());
    }
  }

  NodeState node() {
    return host.agent.supervisor().node();
  }

  private NodeView view() {
    return host.agent.supervisor().view();
  }
}
