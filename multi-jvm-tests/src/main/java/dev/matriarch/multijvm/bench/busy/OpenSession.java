package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.client.WriteLog;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * A session that inserts rows, waits for each commit however long it takes, and never reconnects.
 */
final class OpenSession implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final Connection connection;
  private final WriteLog log;
  private final Thread thread;
  private volatile long lastBegun = System.nanoTime();
  private volatile long longestCommit;

  private OpenSession(Connection connection, WriteLog log, String server) {
    this.connection = connection;
    this.log = log;
    thread = Thread.ofPlatform().daemon().name("session").unstarted(() -> write(server));
  }

  /**
   * Connects and starts to write.
   *
   * @param from the client's network namespace
   */
  static OpenSession open(Place server, String from, WriteLog log) throws SQLException {
    var connection = server.connect(Optional.of(from));
    connection.setNetworkTimeout(Runnable::run, 0);
    var session = new OpenSession(connection, log, server.postgres());
    session.thread.start();
    return session;
  }

  private void write(String server) {
    var number = log.newSession();
    try (var insert = log.insertOn(connection)) {
      while (true) {
        var begun = System.nanoTime();
        log.write(insert, "session", server, number);
        longestCommit = Math.max(longestCommit, System.nanoTime() - begun);
        lastBegun = begun;
        Disturber.pause(PAUSE);
      }
    } catch (SQLException ended) {
      // The end of this thread reports it.
    }
  }

  /** Whether the session commits another row. One that hangs for a minute is lost as well. */
  boolean isAlive() {
    var asked = System.nanoTime();
    try {
      Await.until("a commit", TestCluster.PATIENCE, () -> lastBegun > asked || !thread.isAlive());
    } catch (AssertionError hangs) {
      return false;
    }
    return lastBegun > asked;
  }

  Duration longestCommit() {
    return Duration.ofNanos(longestCommit);
  }

  /** No row is acknowledged after this returns. */
  @Override
  public void close() throws SQLException {
    connection.abort(Runnable::run);
    Await.until("the end of a session", TestCluster.PATIENCE, () -> !thread.isAlive());
  }
}
