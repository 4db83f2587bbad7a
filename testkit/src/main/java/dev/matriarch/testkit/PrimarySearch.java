package dev.matriarch.testkit;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;

/** Asks all nodes at once which is writable, so that a silent node does not delay the search. */
final class PrimarySearch implements AutoCloseable {
  private final List<Target> targets;
  private final RowWriter.Plan plan;
  private final SynchronousQueue<Target.Link> found = new SynchronousQueue<>();
  private final Set<Target> pending = ConcurrentHashMap.newKeySet();
  private final StandbyLinks standbys = new StandbyLinks();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  PrimarySearch(List<Target> targets, RowWriter.Plan plan) {
    this.targets = targets;
    this.plan = plan;
  }

  /** Asks each node that has no question pending, and waits one retry interval for a primary. */
  Optional<Target.Link> poll() {
    targets.stream().filter(pending::add).forEach(it -> threads.execute(() -> ask(it)));
    try {
      return Optional.ofNullable(found.poll(plan.retry().toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  private void ask(Target target) {
    try {
      offer(target, standbys.take(target));
    } catch (SQLException down) {
      // The next poll tries again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      pending.remove(target);
    }
  }

  private void offer(Target target, Target.Link link) throws SQLException, InterruptedException {
    var taken = false;
    try {
      link.setTimeout(plan.timeout());
      if (link.ask("SHOW transaction_read_only").equals("off")) {
        taken = found.offer(link, plan.retry().toMillis(), TimeUnit.MILLISECONDS);
      } else {
        standbys.keep(target, link);
        taken = true;
      }
    } finally {
      if (!taken) {
        link.close();
      }
    }
  }

  @Override
  public void close() {
    threads.close();
    standbys.close();
  }
}
