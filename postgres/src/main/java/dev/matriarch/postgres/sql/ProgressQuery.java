package dev.matriarch.postgres.sql;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.status.server.Progress;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the current replication progress of the local standby. The last {@link StatusQuery} can
 * be a second old, and may have caught a healthy standby in a moment of lag.
 *
 * <p>This is safe for many callers and a hung server: one query runs at a time, concurrent callers
 * share its result, and none waits longer than {@link #WAIT_MAX}.
 */
public final class ProgressQuery {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressQuery.class);
  private static final Duration WAIT_MAX = Duration.ofMillis(500);
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(1);

  private static final String SQL =
      """
      SELECT pg_last_wal_receive_lsn()::text, pg_last_wal_replay_lsn()::text,
             (SELECT latest_end_lsn::text FROM pg_stat_wal_receiver WHERE status = 'streaming')\
      """;

  private final Supplier<PgConnection> server;

  @GuardedBy("this")
  private CompletableFuture<Optional<Progress>> answer =
      CompletableFuture.completedFuture(Optional.empty());

  @GuardedBy("this")
  private boolean underWay;

  /** Used only by the query thread, of which there is one at a time. */
  private @Nullable Connection connection;

  /** Connects lazily; {@code server} is read for each new connection. */
  public ProgressQuery(Supplier<PgConnection> server) {
    this.server = server;
  }

  /** The standby's progress; empty if the query fails or times out. */
  public synchronized CompletionStage<Optional<Progress>> ask() {
    if (!underWay) {
      underWay = true;
      var asked = new CompletableFuture<Optional<Progress>>();
      answer =
          asked.completeOnTimeout(Optional.empty(), WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS);
      BackgroundTask.start("progress", () -> ask(asked));
    }
    return answer;
  }

  private void ask(CompletableFuture<Optional<Progress>> asked) {
    Optional<Progress> progress = Optional.empty();
    try {
      progress = Optional.of(query());
    } catch (SQLException | RuntimeException e) {
      LOG.debug("could not query the replication progress: {}", e.toString());
    } finally {
      over();
      asked.complete(progress);
    }
  }

  private synchronized void over() {
    underWay = false;
  }

  /** Reconnects once, because the server may have restarted since the last query. */
  private Progress query() throws SQLException {
    var open = connection;
    if (open != null) {
      try {
        return query(open);
      } catch (SQLException e) {
        connection = null;
        Sql.discard(open);
      }
    }
    open = server.get().open(PgConnection.HEARTBEAT, STATEMENT_TIMEOUT);
    connection = open;
    return query(open);
  }

  private static Progress query(Connection connection) throws SQLException {
    try (var statement = connection.prepareStatement(SQL);
        var row = statement.executeQuery()) {
      row.next();
      return new Progress(Sql.lsn(row, 1), Sql.lsn(row, 2), Sql.lsn(row, 3));
    }
  }
}
