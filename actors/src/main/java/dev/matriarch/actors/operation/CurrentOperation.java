package dev.matriarch.actors.operation;

import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.Operation;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** The one operation on PostgreSQL that may be in progress. */
public final class CurrentOperation {
  private final ActorContext<?> context;
  private final NodeInbox inbox;
  private final Consumer<OperationResult> ended;
  private Optional<ActorRef<OperationRunner.Command>> running = Optional.empty();
  private volatile CompletableFuture<Boolean> mayFollow = new CompletableFuture<>();
  private int count;

  /** {@code ended} is called on any thread. */
  public CurrentOperation(
      ActorContext<?> context, NodeInbox inbox, Consumer<OperationResult> ended) {
    this.context = context;
    this.inbox = inbox;
    this.ended = ended;
  }

  public void begin(Operation operation, Supplier<OperationResult> work) {
    var runner =
        OperationRunner.create(
            operation, work, failure -> OperationResult.broken(operation, failure), ended);
    running = Optional.of(context.spawn(runner, "%s-%d".formatted(operation, ++count)));
  }

  public void cancel() {
    running.ifPresent(it -> it.tell(new OperationRunner.Cancel()));
  }

  /** Asks the node machine, on the operation's thread. A canceled operation follows no member. */
  public boolean mayFollow() {
    var answer = new CompletableFuture<Boolean>();
    mayFollow = answer;
    inbox.send(NodeInput.AboutToFollow::new);
    try {
      return answer.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  public void answer(boolean allowed) {
    mayFollow.complete(allowed);
  }
}
