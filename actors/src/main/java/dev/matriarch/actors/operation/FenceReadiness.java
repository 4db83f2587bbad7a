package dev.matriarch.actors.operation;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the fence's connections open on a standby in synchronous mode, where a vote requires a
 * fence. An operation may have restarted the server and closed them.
 */
final class FenceReadiness {
  private static final Duration PREPARE_EVERY = Duration.ofSeconds(5);

  /** The delay after an operation, whose result clients may still be waiting for. */
  private static final Duration PREPARE_AGAIN = Duration.ofSeconds(1);

  private final FenceWork fence;
  private final AtomicLong preparedSince = new AtomicLong(-1);
  private Duration fencePreparedAt = Duration.ZERO;
  private long operations;

  FenceReadiness(FenceWork fence) {
    this.fence = fence;
  }

  /** Called after each decision. */
  void look(NodeState node, Duration now) {
    if (node.work().busy().isPresent()) {
      operations++;
      fencePreparedAt = now;
      return;
    }
    var every = preparedSince.get() == operations ? PREPARE_EVERY : PREPARE_AGAIN;
    if (now.minus(fencePreparedAt).compareTo(every) >= 0
        && node.isSynchronous()
        && node.instance(now) instanceof Instance.Standby) {
      fencePreparedAt = now;
      var dynamic = node.dynamic();
      var operation = operations;
      BackgroundTask.start(
          "prepare-fence", () -> preparedSince.set(fence.prepare(dynamic) ? operation : -1));
    }
  }
}
