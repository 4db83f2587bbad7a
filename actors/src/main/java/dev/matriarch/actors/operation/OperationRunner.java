package dev.matriarch.actors.operation;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.node.state.Operation;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one operation in the background, reports its result, and stops.
 *
 * <p>There is one at a time. Canceling interrupts the thread, and the operation cleans up after
 * itself. The shutdown of the actor system cancels it, and waits for the thread.
 */
final class OperationRunner {
  private static final Logger LOG = LoggerFactory.getLogger(OperationRunner.class);
  private static final Duration CLEAN_UP_MAX = Duration.ofSeconds(10);

  /** The messages of this actor. */
  sealed interface Command {}

  /** End the operation early. */
  record Cancel() implements Command {}

  private record Finished<R>(R result) implements Command {}

  private OperationRunner() {}

  /**
   * Starts the operation at once.
   *
   * @param failed converts an exception to a result, so that a bug cannot leave the supervisor
   *     waiting
   */
  static <R> Behavior<Command> create(
      Operation operation, Supplier<R> work, Function<Throwable, R> failed, Consumer<R> ended) {
    return Behaviors.setup(context -> {
      var self = context.getSelf();
      var thread =
          BlockingWork.start(
              "operation-" + operation,
              work::get,
              it -> self.tell(new Finished<>(it)),
              e -> self.tell(new Finished<>(failed.apply(e))));
      return running(thread, ended);
    });
  }

  @SuppressWarnings("unchecked") // Finished comes only from the thread above, with an R
  private static <R> Behavior<Command> running(BackgroundTask thread, Consumer<R> ended) {
    return Behaviors.receive(Command.class)
        .onMessage(
            Cancel.class,
            _ -> {
              thread.interrupt();
              return Behaviors.same();
            })
        .onMessage(
            Finished.class,
            finished -> {
              ended.accept((R) finished.result());
              return Behaviors.stopped();
            })
        .onSignal(
            PostStop.class,
            _ -> {
              end(thread);
              return Behaviors.same();
            })
        .build();
  }

  /** Waits for the thread, so that the next actor system has the data directory to itself. */
  private static void end(BackgroundTask thread) {
    thread.interrupt();
    try {
      if (!thread.join(CLEAN_UP_MAX)) {
        LOG.error("could not stop the thread {}", thread.name());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
