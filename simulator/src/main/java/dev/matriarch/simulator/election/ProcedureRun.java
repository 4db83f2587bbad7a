package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Steps;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.world.SiblingDirectories;
import dev.matriarch.simulator.world.Supervisor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Models the actions of a procedure's {@link Steps} on one member, which may crash after each. */
abstract class ProcedureRun<S extends Steps<S, W>, W> {
  private static final long EVERY_US = 20_000;
  private static final long PATIENCE_US = 6_000_000;

  final ElectionHost host;
  final ElectionWorld world;
  final Dice dice;
  S steps;

  /** The generation IDs that were drawn for the new data. */
  private final List<Long> ids = new ArrayList<>();

  private final double crashChance;
  private Supervisor supervisor;
  private Optional<Procedure> announced = Optional.empty();
  private Optional<Call> call = Optional.empty();
  private long stepBeganUs;
  private boolean isClosed;

  /** An action in progress. Its result is ignored after a restart of the agent, or an abort. */
  final class Call {
    boolean isOpen() {
      return call.equals(Optional.of(this)) && host.agent.isUp() && !isRestarted() && !isClosed;
    }

    void done(S next) {
      if (isOpen()) {
        advance(next);
      }
    }

    void fail(String reason) {
      if (isOpen()) {
        host.note(() -> "a step fails: " + reason);
        done(steps.failed(reason, view()));
      }
    }

    Consumer<OperatorAnswer> then(S next) {
      return answer ->
          host.agent.later(
              0,
              () -> {
                if (answer.result() == OperatorAnswer.Result.DONE) {
                  done(next);
                } else {
                  fail(answer.text());
                }
              });
    }
  }

  ProcedureRun(ElectionHost host, Dice dice, S steps) {
    this.host = host;
    this.dice = dice;
    this.steps = steps;
    world = host.cluster;
    supervisor = host.agent.supervisor();
    crashChance = dice.hits(0.5) ? 0.05 : 0;
    stepBeganUs = world.time.nowUs();
  }

  abstract void perform(W work, Call current);

  /** What a new agent makes of the stored part of the steps. */
  abstract S restarted();

  /** The name of the sibling directory for a cutover. */
  String directory() {
    return SiblingDirectories.REPLACED;
  }

  /** Whether the data directory has the data for a cutover. */
  boolean isInPlace() {
    return hasInstalled(host.postgres.generation);
  }

  final boolean hasInstalled(long generation) {
    return ids.contains(generation) && host.siblings.installed(generation).isPresent();
  }

  final boolean hasSwapped() {
    return ids.stream().anyMatch(this::hasInstalled);
  }

  final boolean isReachable() {
    return host.agent.isUp() && !host.agent.paused() && node().record().isPresent();
  }

  private boolean isRestarted() {
    return supervisor != host.agent.supervisor();
  }

  /** Runs until {@link #close}. */
  final void run() {
    if (isClosed) {
      return;
    }
    if (isReachable()) {
      if (isRestarted()) {
        supervisor = host.agent.supervisor();
        announced = Optional.empty();
        advance(restarted());
      } else if (call.isEmpty() && steps.isRunning()) {
        announce(steps.procedure());
        call = Optional.of(new Call());
        act(steps.next(view()), call.get());
      }
    }
    world.time.after(steps.isRunning() ? EVERY_US : 10 * EVERY_US, this::run);
  }

  final void close() {
    isClosed = true;
    if (!isRestarted()) {
      announce(Optional.empty());
    }
  }

  final void abort(String why) {
    if (steps.isAbortable() && isReachable() && !isRestarted() && !isClosed) {
      advance(steps.failed(why, view()));
    }
  }

  final void advance(S next) {
    call = Optional.empty();
    stepBeganUs = world.time.nowUs();
    if (next.equals(steps)) {
      return;
    }
    // A crash may come before the result is stored.
    var crashes = world.upgrades.isActive() && dice.hits(crashChance);
    if (!crashes || dice.hits(0.5)) {
      steps = next;
      host.note(() -> next.isRunning() ? "next step: " + next.activity() : "the procedure stops");
    }
    if (crashes) {
      strike();
    } else if (!isRestarted()) {
      announce(next.procedure());
    }
  }

  final void strike() {
    strike(host, dice);
  }

  static void strike(ElectionHost host, Dice dice) {
    if (!host.cluster.upgrades.isActive() || !host.on) {
      return;
    }
    host.note(() -> "*** a crash during the procedure");
    if (dice.hits(0.5)) {
      host.crash(dice.between(100_000, 5_000_000));
    } else {
      host.restartAgent(dice.between(100_000, 5_000_000));
    }
  }

  private void announce(Optional<Procedure> procedure) {
    if (!procedure.equals(announced)) {
      announced.ifPresent(it -> supervisor.later(0, now -> new NodeInput.ProcedureEnded(now, it)));
      procedure.ifPresent(
          it -> supervisor.ask((now, id) -> new NodeInput.ProcedureAsked(now, id, it), _ -> {}));
      announced = procedure;
    }
  }

  private void act(Action<S, W> action, Call current) {
    switch (action) {
      case Action.Proceed(var next) -> current.done(next);
      case Action.Perform(var work) -> perform(work, current);
      case Action.Wait(var obstacle, var isLimited) -> {
        if (isLimited && world.time.nowUs() > stepBeganUs + PATIENCE_US) {
          current.fail(obstacle);
        }
        call = Optional.empty();
      }
      case Action.SwitchOver(var request, var next) -> {
        var leader = world.host(node().leader().orElseThrow()).agent;
        if (leader.isUp()) {
          leader.supervisor().switchOver(request, current.then(next));
        }
        host.agent.later(PATIENCE_US, () -> current.fail("the leader did not respond"));
      }
      case Action.SetPause(var isPaused, var next) -> {
        setPause(isPaused);
        current.done(next);
      }
      case Action.CommitAndArchive(var next) -> {
        if (host.postgres.primaryOn().isPresent()) {
          current.done(next);
        } else {
          current.fail("PostgreSQL is not running as the primary");
        }
      }
      case Action.AskNode(var request, var next) -> supervisor.ask(request, current.then(next));
      case Action.Inspect(var next) ->
          offer()
              .map(next)
              .ifPresentOrElse(current::done, () -> current.fail("the new data is gone"));
      case Action.CheckUnmoved(var unmoved, var moved) ->
          current.done(
              host.siblings.find(directory()).isPresent() && host.postgres.wal.isPresent()
                  ? unmoved
                  : moved);
    }
  }

  private Optional<Action.Offer> offer() {
    var postgres = host.postgres;
    var name = Optional.of(directory()).filter(_ -> !isInPlace());
    var data =
        name.isEmpty()
            ? postgres.wal
            : name.flatMap(host.siblings::find).map(SiblingDirectories.Directory::data);
    var generation = name.isEmpty() ? postgres.generation : Generation.NONE;
    ids.add(world.nextId());
    List<String> problems = postgres.runs() ? List.of("PostgreSQL is running") : List.of();
    return data.map(
            it -> new OfferedData(it.systemIdentifier(), 0, it.position(), true, generation))
        .map(it -> new Action.Offer(it, name, ids.getLast(), problems));
  }

  /** The request goes to the leader, if there is one. */
  final void setPause(boolean isPaused) {
    node()
        .leader()
        .map(world::host)
        .orElse(host)
        .agent
        .ask(world.change(isPaused, world.setup.ttlMs()));
  }

  /** What the operator does before repeating a cutover that has halted. */
  final void removeObstacles() {
    if (!node().isPaused()) {
      // The error names a primary whose agent has not heard that the pause has ended.
      if (isInPlace() && node().record().filter(ClusterRecord::awaitsFirstLeader).isPresent()) {
        stopPausedPrimaries();
        if (!node().record().orElseThrow().isOfGeneration(host.postgres.generation)) {
          // The error asks for a pause if a resume has interrupted a repeated cutover.
          setPause(true);
        }
      }
      return;
    }
    var newest =
        world.hosts().stream().max(Comparator.comparing(it -> it.disk.version())).orElseThrow();
    if (!world.pauses.isKnownTo(newest)) {
      // An operator has resumed the cluster, and the member has not heard of it.
      stopPausedPrimaries();
      newest.agent.ask(world.change(true, world.setup.ttlMs()));
      return;
    }
    // An operator has resumed the cluster, and paused it again.
    if (hasSwapped() && !isInPlace()) {
      setPause(false);
    }
    world.hosts().stream()
        .filter(it -> it == host || it.postgres.primaryOn().isPresent())
        .forEach(it -> it.postgres.stop(true));
  }

  private void stopPausedPrimaries() {
    world.hosts().stream()
        .filter(it -> it.postgres.primaryOn().isPresent() && world.pauses.isKnownTo(it))
        .forEach(it -> it.postgres.stop(true));
  }

  final NodeState node() {
    return host.agent.supervisor().node();
  }

  final NodeView view() {
    return host.agent.supervisor().view();
  }
}
