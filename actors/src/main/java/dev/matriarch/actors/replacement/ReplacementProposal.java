package dev.matriarch.actors.replacement;

import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Proposes the replacement of the cluster's data until it is chosen. It is refused until the probe
 * has reported the new ID, and until the lease of the last leader has expired.
 *
 * @param election of this member, which must hold the data
 */
public record ReplacementProposal(
    Function<RecordChange, CompletionStage<Verdict>> election, Supplier<Optional<NodeView>> view) {
  private static final Duration REPEAT_AFTER = Duration.ofMillis(500);
  private static final Duration MARGIN = Duration.ofSeconds(20);

  /**
   * Blocks for up to about {@code ttl}.
   *
   * @param waiting gets the reason of each attempt that has failed
   */
  public Outcome run(RecordChange.Replace change, Consumer<String> waiting)
      throws InterruptedException {
    var settings = view.get().orElseThrow().settings();
    var deadline = HostClock.now().plus(settings.ttl()).plus(settings.loopWait()).plus(MARGIN);
    while (!hasLeader(change)) {
      var obstacle = propose(change);
      if (obstacle.isEmpty()) {
        break;
      }
      if (HostClock.now().compareTo(deadline) > 0) {
        return new Outcome.Failed(obstacle.get());
      }
      waiting.accept(obstacle.get());
      Thread.sleep(REPEAT_AFTER);
    }
    return new Outcome.Done("the cluster has accepted the data");
  }

  private Optional<String> propose(RecordChange change) throws InterruptedException {
    try {
      return switch (election.apply(change).toCompletableFuture().get()) {
        case Verdict.Chosen _ -> Optional.empty();
        case Verdict.Refused(var reason) -> Optional.of(reason);
        case Verdict.Unknown(var reason) -> Optional.of(reason);
      };
    } catch (ExecutionException _) {
      return Optional.of("the election did not respond");
    }
  }

  /** A leader elected with the new data shows that the change was chosen. */
  private boolean hasLeader(RecordChange.Replace change) {
    return view.get()
        .filter(it -> it.leader().isPresent())
        .flatMap(NodeView::record)
        .filter(it -> change.isIn(it) && !it.awaitsFirstLeader())
        .isPresent();
  }
}
