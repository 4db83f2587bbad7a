package dev.matriarch.actors.operation;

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
 * Carries one operation out on a virtual thread, reports how it ended, and is gone.
 *
 * <p>There is one at a time. It can be cancelled: the thread is interrupted, and the operation
 * cleans up after itself. The end of the actor system cancels it, and waits for that.
 */
final class OperationRunner {
  private static final Logger LOG = LoggerFactory.getLogger(OperationRunner.class);
  private static final Duration CLEAN_UP_MAX = Duration.ofSeconds(10);

  /** What this actor reacts to. */
  sealed interface Command {}

  /** End the operation early. */
  record Cancel() implements Command {}

  private record Finished<R>(R result) implements Command {}

  private OperationRunner() {}

  /**
   * An operation that begins at once.
   *
   * @param failed makes a result of an exception: a bug in the operation must not lose the answer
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
  private static <R> Behavior<Command> running(Thread thread, Consumer<R> ended) {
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

  /** The next life of the agent must not work on the same directory beside it. */
  private static void end(Thread thread) {
    thread.interrupt();
    try {
      if (!thread.join(CLEAN_UP_MAX)) {
        LOG.error("could not stop the thread {}", thread.getName());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
