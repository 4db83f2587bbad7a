package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.simulator.basis.Violation;
import java.util.function.BooleanSupplier;

/** The one operation that runs at a time: the timers of its steps, and its end. */
final class CurrentOperation {
  static final long LOOK_EVERY_US = 10_000;

  private final Host host;
  private final Supervisor supervisor;
  private Operation operation = Operation.STOP;
  private long cancellations;
  private boolean ended = true;

  CurrentOperation(Host host, Supervisor supervisor) {
    this.host = host;
    this.supervisor = supervisor;
  }

  /**
   * The model has no files that two operations could corrupt together, so it forbids the overlap.
   */
  void begin(Operation next) {
    Violation.require(ended, () -> "%s begins %s during %s".formatted(host.id, next, operation));
    operation = next;
    ended = false;
  }

  Operation operation() {
    return operation;
  }

  boolean hasEnded() {
    return ended;
  }

  /** Drops the steps that are scheduled. */
  void cancel() {
    cancellations++;
  }

  /** True until the next cancellation. */
  BooleanSupplier isWanted() {
    var before = cancellations;
    return () -> cancellations == before;
  }

  void after(long maxUs, Runnable step) {
    in(host.world.dice.between(500, maxUs), step);
  }

  void in(long delayUs, Runnable step) {
    var wanted = isWanted();
    host.agent()
        .later(
            delayUs,
            () -> {
              if (wanted.getAsBoolean()) {
                step.run();
              }
            });
  }

  void await(BooleanSupplier condition, Runnable then) {
    if (condition.getAsBoolean()) {
      then.run();
    } else {
      in(LOOK_EVERY_US, () -> await(condition, then));
    }
  }

  void end(boolean done) {
    end(done, new OperationResult.Learned.Nothing());
  }

  void end(boolean done, OperationResult.Learned learned) {
    var result =
        new OperationResult(
            operation,
            done ? new Outcome.Done("") : new Outcome.Failed("it did not succeed"),
            learned);
    ended = true;
    supervisor.later(0, now -> new NodeInput.OperationEnded(now, result, host.postgres.runs()));
  }
}
