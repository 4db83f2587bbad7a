package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the received WAL position of the successor during a switchover. It can be elected once it
 * has all of the leader's WAL, and the regular status query would notice that too late for waiting
 * clients.
 */
public final class ArrivingWal {
  private static final Logger LOG = LoggerFactory.getLogger(ArrivingWal.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(5);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  private static final String SQL =
      "SELECT pg_last_wal_receive_lsn()::text, (SELECT received_tli FROM pg_stat_wal_receiver)";

  private final Supplier<PgConnection> server;
  private final Consumer<Position> watcher;
  private final AtomicBoolean watching = new AtomicBoolean();
  private volatile boolean wanted;
  private volatile boolean urgent;

  /**
   * Creates an idle poller.
   *
   * @param watcher receives the end of the flushed WAL whenever it stops advancing, or at every
   *     change when urgent; called on another thread
   */
  public ArrivingWal(Supplier<PgConnection> server, Consumer<Position> watcher) {
    this.server = server;
    this.watcher = watcher;
  }

  /**
   * Starts or stops polling.
   *
   * @param successor whether this node is about to take over
   * @param urgent whether the takeover waits only for this WAL
   */
  public void await(boolean successor, boolean urgent) {
    wanted = successor;
    this.urgent = urgent;
    if (successor && watching.compareAndSet(false, true)) {
      BackgroundTask.start("arriving-wal", this::watch);
    }
  }

  private void watch() {
    try {
      var connection = server.get().open(PgConnection.SHORT_JOB, ANSWER_TIMEOUT);
      try {
        watch(connection);
      } finally {
        PgConnection.closeLater(connection);
      }
    } catch (SQLException e) {
      LOG.debug(
          "could not watch the arriving WAL; using the regular status query: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      watching.set(false);
    }
  }

  private void watch(Connection connection) throws SQLException, InterruptedException {
    Optional<Position> before = Optional.empty();
    Optional<Position> reported = Optional.empty();
    try (var statement = connection.prepareStatement(SQL)) {
      while (wanted) {
        var now = ask(statement, before);
        if (now.isPresent() && (urgent || now.equals(before)) && !now.equals(reported)) {
          reported = now;
          watcher.accept(now.get());
        }
        before = now;
        Thread.sleep(POLL_EVERY);
      }
    }
  }

  /**
   * After the WAL receiver has exited only the position is available, so the last timeline is kept.
   */
  private static Optional<Position> ask(PreparedStatement statement, Optional<Position> before)
      throws SQLException {
    try (var row = statement.executeQuery()) {
      row.next();
      var end = Optional.ofNullable(row.getString(1)).map(Lsn::parse);
      var timeline = row.getInt(2);
      var known = row.wasNull() ? before.map(Position::timeline) : Optional.of(timeline);
      return known.flatMap(it -> end.map(lsn -> new Position(it, lsn)));
    }
  }
}
