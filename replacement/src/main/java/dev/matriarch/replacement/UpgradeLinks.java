package dev.matriarch.replacement;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;

/**
 * The ways from an upgrade to the rest of the cluster.
 *
 * @param calls sends to the agent of a member, which may be this one
 */
public record UpgradeLinks(
    OwnAgent cluster, BiFunction<NodeId, PeerCall, CompletableFuture<OperatorAnswer>> calls) {

  private static final Duration POLL_EVERY = Duration.ofMillis(200);

  /** Returns the text of the answer, and gives up early on a member that becomes unreachable. */
  public String call(NodeId member, PeerCall call, Duration timeout) throws InterruptedException {
    var deadline = HostClock.now().plus(timeout);
    var answer = calls.apply(member, call);
    try {
      while (true) {
        try {
          var given = answer.get(POLL_EVERY.toMillis(), TimeUnit.MILLISECONDS);
          if (given.result() != OperatorAnswer.Result.DONE) {
            throw new StepFailure(given.text());
          }
          return given.text();
        } catch (TimeoutException | ExecutionException _) {
          if (HostClock.now().compareTo(deadline) > 0
              || cluster.view().statusIfReachable(member).isEmpty()) {
            throw new StepFailure("the agent does not respond.");
          }
        }
      }
    } finally {
      answer.cancel(false);
    }
  }

  /** Work for one member. */
  public interface Work {
    void run(NodeId member) throws IOException, InterruptedException;
  }

  /** Work that runs for several members at the same time. */
  public record Parallel(SortedMap<NodeId, FutureTask<Void>> tasks) implements AutoCloseable {
    public static Parallel start(Collection<NodeId> members, Work work) {
      var tasks = new TreeMap<NodeId, FutureTask<Void>>();
      for (var member : members) {
        var task =
            new FutureTask<Void>(() -> {
              work.run(member);
              return null;
            });
        tasks.put(member, task);
        BackgroundTask.start("upgrade-" + member, task);
      }
      return new Parallel(tasks);
    }

    /** Waits for all, and returns why the work has failed for some. */
    public SortedMap<NodeId, String> failures() throws InterruptedException {
      var failures = new TreeMap<NodeId, String>();
      for (var task : tasks.entrySet()) {
        try {
          task.getValue().get();
        } catch (ExecutionException e) {
          failures.put(
              task.getKey(), StepFailure.reason(Objects.requireNonNullElse(e.getCause(), e)));
        }
      }
      return failures;
    }

    @Override
    public void close() {
      tasks.values().forEach(it -> it.cancel(true));
    }
  }
}
