package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.BackgroundTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A test commit that changes no data, and shows whether commits wait for standbys. It runs on a
 * background thread. Closing the probe terminates its backend, because {@code statement_timeout}
 * does not apply to a waiting commit.
 *
 * <p>Only a commit that is seen waiting proves anything. One that returns may have been canceled.
 */
public final class SyncWaitProbe implements AutoCloseable {
  /** The application name, which identifies the leftover probes of a dead agent. */
  public static final String NAME = "Matriarch probe";

  private static final Duration END_TIMEOUT = Duration.ofSeconds(3);
  private static final String END_ALL =
      """
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity
       WHERE application_name = '%s' AND usename = current_user\
      """
          .formatted(NAME);

  private final PgConnection server;
  private final Connection control;
  private final Duration timeout;
  private @Nullable Session session;
  private @Nullable CompletableFuture<Void> commit;

  private record Session(Connection connection, int pid) {}

  /**
   * Connects lazily.
   *
   * @param control the connection that observes and terminates the probe; the caller closes it
   * @param timeout the timeout of the probe's own connection
   */
  public SyncWaitProbe(PgConnection server, Connection control, Duration timeout) {
    this.server = server;
    this.control = control;
    this.timeout = timeout;
  }

  /** Ends the probes that an agent left when it died. */
  public static void endAll(Connection control) throws SQLException {
    Sql.execute(control, END_ALL);
  }

  /** Begins the next commit, unless the last one has not returned. */
  public void commit() throws SQLException {
    if (!hasReturned()) {
      return;
    }
    var connection = session().connection();
    var next = new CompletableFuture<Void>();
    commit = next;
    BackgroundTask.start(
        "commit probe",
        () -> {
          try (var statement = connection.createStatement()) {
            statement.execute("SELECT pg_logical_emit_message(true, 'matriarch', '')");
            next.complete(null);
          } catch (SQLException e) {
            next.completeExceptionally(e);
          }
        });
  }

  private Session session() throws SQLException {
    var open = session;
    if (open != null) {
      return open;
    }
    var connection = server.open(NAME, timeout);
    try {
      Sql.execute(connection, "SET synchronous_commit = on");
      open =
          Sql.row(
              connection, "SELECT pg_backend_pid()", row -> new Session(connection, row.getInt(1)));
      session = open;
      return open;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Whether no commit is under way.
   *
   * @throws SQLException if the last one failed
   */
  public boolean hasReturned() throws SQLException {
    var last = commit;
    if (last == null) {
      return true;
    }
    if (!last.isDone()) {
      return false;
    }
    if (last.isCompletedExceptionally()) {
      throw new SQLException("the probe commit failed", last.exceptionNow());
    }
    return true;
  }

  /** Whether its commit is seen to wait for standbys: then every later one waits. */
  public boolean waits() throws SQLException {
    var sql = "SELECT pid FROM pg_stat_activity WHERE pid = ? AND wait_event = 'SyncRep'";
    return Sql.value(control, sql, session().pid()).isPresent();
  }

  /** Also terminates the backend, if its commit is still waiting. */
  @Override
  public void close() throws SQLException {
    var open = session;
    if (open == null) {
      return;
    }
    var last = commit;
    try {
      // A commit that timed out on the client may still be waiting on the server.
      if (last != null && !(last.isDone() && !last.isCompletedExceptionally())) {
        end(open, last);
      }
    } finally {
      open.connection().close();
    }
  }

  private void end(Session open, CompletableFuture<Void> last) throws SQLException {
    try {
      Sql.execute(
          control,
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
              + " WHERE pid = ? AND application_name = ?",
          open.pid(),
          NAME);
      last.get(END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      // Expected: its backend was terminated.
    } catch (TimeoutException e) {
      throw new SQLException("could not terminate the probe commit, process " + open.pid(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
