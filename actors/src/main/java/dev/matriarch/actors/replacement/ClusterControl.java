package dev.matriarch.actors.replacement;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests that a restore or an upgrade makes, as an operator would. All calls block, and throw
 * a {@link StepFailure} if they do not succeed.
 *
 * @param operator of this agent
 * @param views of this agent; present before the work begins
 */
public record ClusterControl(
    Function<OperatorRequest, CompletionStage<OperatorAnswer>> operator,
    Supplier<Optional<NodeView>> views) {
  private static final Duration POLL_EVERY = Duration.ofMillis(50);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  public NodeView view() {
    return views.get().orElseThrow(() -> new StepFailure("the agent is starting or stopping"));
  }

  public ClusterRecord record() {
    return view().record().orElseThrow();
  }

  /** Moves a running primary to this member. */
  public void takePrimary() throws InterruptedException {
    var view = view();
    var switchover = AcceptDataPolicy.switchover(view);
    if (switchover.isPresent()) {
      require("switch over to " + view.self().node(), switchover.get());
      awaitPrimary();
    }
  }

  public void setPause(boolean isPaused) throws InterruptedException {
    // A paused cluster without a leader would refuse the request.
    if (isPaused && record().isPaused()) {
      return;
    }
    var json = "{\"pause\": %s}".formatted(isPaused ? "true" : "null");
    require(
        isPaused ? "pause the cluster" : "resume the cluster",
        new SettingsRequest(false, json, Optional.empty()));
  }

  /** Waits until only the local server prevents new data from being accepted. */
  public void awaitPause(boolean ignoresUnreachable) throws InterruptedException {
    await(view -> AcceptDataPolicy.pauseObstacle(view, ignoresUnreachable));
  }

  /** As {@code matriarch accept-data --directory}. */
  public void accept(Optional<Path> directory, boolean ignoresUnreachable)
      throws InterruptedException, IOException {
    var offer = new AcceptDataRequest.Offer(directory.map(Path::toString), ignoresUnreachable);
    var check = require("check the new data", new AcceptDataRequest.Check(offer));
    var fingerprint = new ObjectMapper().readTree(check).at("/new/fingerprint").asText();
    var prepare = new AcceptDataRequest.Prepare(offer, fingerprint, Optional.empty());
    require("accept the new data", new AcceptDataRequest.Accept(prepare, List.of()));
    var progress = ask(new AcceptDataRequest.Progress());
    while (progress.result() == OperatorAnswer.Result.BUSY) {
      Thread.sleep(POLL_EVERY);
      progress = ask(new AcceptDataRequest.Progress());
    }
    if (progress.result() != OperatorAnswer.Result.DONE) {
      throw new StepFailure(progress.text());
    }
  }

  public void awaitPrimary() throws InterruptedException {
    await(view ->
        Optional.of("%s has not become the primary".formatted(view.self().node()))
            .filter(_ -> !view.holdsLease() || !view.self().ready()));
  }

  public void startBackup(BackupRequest request) throws InterruptedException {
    require("start a backup", request);
  }

  /** Waits for up to a minute more than {@code ttl}. */
  private void await(Function<NodeView, Optional<String>> obstacle) throws InterruptedException {
    var deadline = HostClock.now().plus(PATIENCE).plus(view().settings().ttl());
    for (var now = obstacle.apply(view()); now.isPresent(); now = obstacle.apply(view())) {
      if (HostClock.now().compareTo(deadline) > 0) {
        throw new StepFailure(now.get());
      }
      Thread.sleep(POLL_EVERY);
    }
  }

  private String require(String action, OperatorRequest request) throws InterruptedException {
    var answer = ask(request);
    if (answer.result() != OperatorAnswer.Result.DONE) {
      throw new StepFailure("could not %s: %s".formatted(action, answer.text()));
    }
    return answer.text();
  }

  private OperatorAnswer ask(OperatorRequest request) throws InterruptedException {
    try {
      return operator.apply(request).toCompletableFuture().get();
    } catch (ExecutionException _) {
      return new OperatorAnswer(OperatorAnswer.Result.UNKNOWN, "the agent did not respond");
    }
  }
}
