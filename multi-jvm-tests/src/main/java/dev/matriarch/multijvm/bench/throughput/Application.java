package dev.matriarch.multijvm.bench.throughput;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.LargeTable;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.Worker;
import dev.matriarch.testkit.WriteLog;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One writer that searches for the primary, and readers of random hot rows on the member that
 * acknowledges its commits. Each member has its own readers, so none waits for a dead host.
 */
final class Application implements AutoCloseable {
  private static final int READERS = 4;
  private static final int ROWS_PER_QUERY = 30;

  /**
   * About seven times what the volume delivers. The limit leaves CPU time for the other members.
   */
  private static final int READS_PER_SECOND = 20_000;

  private static final long INTERVAL = Rates.SECOND * READERS * ROWS_PER_QUERY / READS_PER_SECOND;
  private static final Duration RETRY = Duration.ofMillis(50);
  private static final RowWriter.Plan WRITER =
      new RowWriter.Plan("client", Duration.ofSeconds(1), Duration.ofMillis(20), RETRY);

  private final LargeTable data;
  private final Rates rates;
  private final RowWriter writer;
  private final List<Worker> workers = new ArrayList<>();
  private volatile String primary = "";
  private volatile boolean paced = true;

  Application(TestCluster hosts, LargeTable data, WriteLog log, Rates rates) {
    this.data = data;
    this.rates = rates;
    writer =
        RowWriter.searching(hosts.nodes().stream().map(hosts::fromClients).toList(), WRITER, log);
    workers.add(new Worker("router", it -> follow(log, it)));
    for (var node : hosts.nodes()) {
      for (var count = 0; count < READERS; count++) {
        workers.add(new Worker("reader-" + node, it -> serve(node, hosts.fromClients(node), it)));
      }
    }
    workers.forEach(Worker::start);
  }

  void setPaced(boolean paced) {
    this.paced = paced;
  }

  private void follow(WriteLog log, Worker worker) {
    while (!worker.isStopped()) {
      var since = System.nanoTime();
      Await.pause(WRITER.pause());
      log.firstSince(since, _ -> true).ifPresent(it -> primary = it.node());
    }
  }

  private void serve(JvmNode node, Target target, Worker worker) {
    while (!worker.isStopped()) {
      if (primary.equals(node.name())) {
        try (var link = target.connect()) {
          worker.uses(link);
          read(link, worker);
        } catch (SQLException down) {
          // The outage shows in the rates.
        }
      }
      Await.pause(RETRY);
    }
  }

  private void read(Target.Link link, Worker worker) throws SQLException {
    // A bitmap scan would prefetch, which an application's single lookups cannot.
    link.ask("SELECT set_config('enable_bitmapscan', 'off', false)");
    try (var query = link.connection().prepareStatement(LargeTable.QUERY)) {
      var due = System.nanoTime();
      while (!worker.isStopped() && primary.equals(link.node())) {
        query.setObject(1, data.hotKeys(ROWS_PER_QUERY));
        try (var rows = query.executeQuery()) {
          rows.next();
          rates.add(System.nanoTime(), rows.getInt(1));
        }
        if (paced) {
          // A reader makes up for jitter, but not for an outage.
          due = Math.max(due + INTERVAL, System.nanoTime() - RETRY.toNanos());
          Await.pauseUntil(due);
        }
      }
    }
  }

  @Override
  public void close() {
    workers.forEach(Worker::stop);
    writer.close();
    workers.forEach(Worker::close);
  }
}
