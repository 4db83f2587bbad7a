package dev.matriarch.replacement;

import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The ways from a procedure's thread to its agent. The methods block, and throw a {@link
 * StepFailure} if they do not succeed.
 *
 * @param node sends a request to the node machine
 */
public record OwnAgent(
    Function<OperatorRequest, CompletionStage<OperatorAnswer>> operator,
    Function<Action.NodeRequest, CompletableFuture<OperatorAnswer>> node,
    NodeInbox inbox,
    Supplier<Optional<NodeView>> views) {

  public NodeView view() {
    return views.get().orElseThrow(() -> new StepFailure("the agent is starting or stopping"));
  }

  public ClusterRecord record() {
    return view().record().orElseThrow();
  }

  /** Makes the request as an operator would. {@code action} follows "could not" in a failure. */
  public void require(String action, OperatorRequest request) throws InterruptedException {
    var answer = await(operator.apply(request));
    if (answer.result() != OperatorAnswer.Result.DONE) {
      throw new StepFailure("could not %s: %s".formatted(action, answer.text()));
    }
  }

  void askNode(Action.NodeRequest request) throws InterruptedException {
    var answer = await(node.apply(request));
    if (answer.result() != OperatorAnswer.Result.DONE) {
      throw new StepFailure(answer.text());
    }
  }

  /** Returns why the procedure must not begin. */
  Optional<String> begin(Procedure procedure) {
    return Optional.of(
            node.apply((now, id) -> new NodeInput.ProcedureAsked(now, id, procedure)).join())
        .filter(it -> it.result() != OperatorAnswer.Result.DONE)
        .map(OperatorAnswer::text);
  }

  void end(Procedure procedure) {
    inbox.send(now -> new NodeInput.ProcedureEnded(now, procedure));
  }

  private static OperatorAnswer await(CompletionStage<OperatorAnswer> answer)
      throws InterruptedException {
    try {
      return answer.toCompletableFuture().get();
    } catch (ExecutionException _) {
      return new OperatorAnswer(OperatorAnswer.Result.UNKNOWN, "the agent did not respond");
    }
  }
}
