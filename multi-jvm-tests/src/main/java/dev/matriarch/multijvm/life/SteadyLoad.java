package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.LargeTable;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.Target;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Clients that each update one row and read ten, at a fixed rate, and reconnect after an error. */
final class SteadyLoad implements AutoCloseable {
  /** Of each client. */
  static final int TRANSACTIONS_PER_SECOND = 40;

  private static final Duration RECONNECT = Duration.ofMillis(100);
  private static final String TRANSACTION =
      "WITH changed AS (UPDATE items SET padding = padding WHERE id = ?) " + LargeTable.QUERY;

  private final LargeTable table;
  private final long begun = System.nanoTime();
  private volatile boolean isClosed;
  private long commits;
  private long lastCommit = begun;
  private long longestOutage;

  private SteadyLoad(LargeTable table) {
    this.table = table;
  }

  /** With one client for each server. */
  static SteadyLoad start(LargeTable table, List<Target> servers) {
    var load = new SteadyLoad(table);
    servers.forEach(it -> Thread.ofPlatform().daemon().name("load").start(() -> load.work(it)));
    return load;
  }

  private void work(Target server) {
    while (!isClosed) {
      try (var link = server.connect();
          var statement = link.connection().prepareStatement(TRANSACTION)) {
        while (!isClosed) {
          var next = System.nanoTime() + 1_000_000_000L / TRANSACTIONS_PER_SECOND;
          statement.setInt(1, table.hotKeys(1)[0]);
          statement.setObject(2, table.hotKeys(10));
          statement.execute();
          committed();
          Await.pauseUntil(next);
        }
      } catch (SQLException | IllegalStateException outage) {
        Await.pause(RECONNECT);
      }
    }
  }

  private synchronized void committed() {
    var now = System.nanoTime();
    longestOutage = Math.max(longestOutage, now - lastCommit);
    lastCommit = now;
    commits++;
  }

  private synchronized long commits() {
    return commits;
  }

  /** Waits for a commit, and returns the longest time without one since the previous call. */
  Duration takeLongestOutage() {
    var before = commits();
    Await.until("a commit of the steady load", TestCluster.TIMEOUT, () -> commits() > before);
    synchronized (this) {
      var longest = Duration.ofNanos(longestOutage);
      longestOutage = 0;
      return longest;
    }
  }

  /** The average since the start, including all outages. */
  double commitsPerSecond() {
    return commits() * 1e9 / (System.nanoTime() - begun);
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
