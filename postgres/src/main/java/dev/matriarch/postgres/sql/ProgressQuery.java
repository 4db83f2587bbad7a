package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.status.Progress;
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
 * Asks the local standby how far it is right now: at the last look of {@link StatusQuery}, up to a
 * second ago, one that keeps up may have been behind for a moment.
 *
 * <p>Any number may ask, also of a server that hangs: one question is under way at a time, all who
 * come meanwhile get its answer, and nobody waits for longer than {@link #PATIENCE}.
 */
public final class ProgressQuery {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressQuery.class);
  private static final Duration PATIENCE = Duration.ofMillis(500);
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(1);

  private static final String SQL =
      """
      SELECT pg_last_wal_receive_lsn()::text, pg_last_wal_replay_lsn()::text,
             (SELECT latest_end_lsn::text FROM pg_stat_wal_receiver WHERE status = 'streaming')\
      """;

  private final Supplier<PgConnection> server;
  private CompletableFuture<Optional<Progress>> answer =
      CompletableFuture.completedFuture(Optional.empty());
  private boolean underWay;

  /** Used by the thread that asks, of which there is one at a time. */
  private @Nullable Connection connection;

  /** Opens nothing yet; {@code server} is asked whenever a connection is opened. */
  public ProgressQuery(Supplier<PgConnection> server) {
    this.server = server;
  }

  /** What a standby says; empty: the server did not answer in time. */
  public synchronized CompletionStage<Optional<Progress>> ask() {
    if (!underWay) {
      underWay = true;
      var asked = new CompletableFuture<Optional<Progress>>();
      answer =
          asked.completeOnTimeout(Optional.empty(), PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
      Thread.ofVirtual().name("progress").start(() -> ask(asked));
    }
    return answer;
  }

  private void ask(CompletableFuture<Optional<Progress>> asked) {
    Optional<Progress> progress = Optional.empty();
    try {
      progress = Optional.of(look());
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

  /** The server may have been started anew since it was asked last. */
  private Progress look() throws SQLException {
    var open = connection;
    if (open != null) {
      try {
        return look(open);
      } catch (SQLException e) {
        connection = null;
        Sql.discard(open);
      }
    }
    open = server.get().open(PgConnection.HEARTBEAT, STATEMENT_TIMEOUT);
    connection = open;
    return look(open);
  }

  private static Progress look(Connection connection) throws SQLException {
    try (var statement = connection.prepareStatement(SQL);
        var row = statement.executeQuery()) {
      row.next();
      return new Progress(Sql.lsn(row, 1), Sql.lsn(row, 2), Sql.lsn(row, 3));
    }
  }
}
