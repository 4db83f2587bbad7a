package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.postgresql.PGConnection;

/**
 * Tests whether a new client could commit. It opens a new connection, because existing ones do not
 * reveal a hung postmaster, and checks that WAL reaches the local disk.
 *
 * <p>WAL flushed by other sessions since the last attempt is sufficient. Otherwise the probe makes
 * a commit that changes no data and does not wait for standbys. It skips that on an idle server
 * with {@code archive_timeout}, where each commit would cost a whole segment.
 *
 * @param timeout the timeout of one attempt. A running attempt may count as failing much earlier;
 *     aborting it early would only accumulate hung sessions on the server
 */
public record WriteProbe(PgConnection server, Duration timeout) {
  static final String NAME = "Matriarch write probe";

  private static final String POSITIONS =
      """
      WITH r AS MATERIALIZED (SELECT pg_is_in_recovery() AS standby)
      SELECT r.standby,
             CASE WHEN NOT r.standby THEN pg_current_wal_flush_lsn()::text END,
             CASE WHEN NOT r.standby
               THEN pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn() END,
             current_setting('archive_mode') <> 'off' AND current_setting('archive_timeout') <> '0'
        FROM r\
      """;

  /**
   * Makes an attempt.
   *
   * @param last the end of the flushed WAL after the last attempt, if known
   * @param due whether to commit even on an idle server
   * @param connected receives the PID of the backend once the connection is open
   */
  public CommitAnswer attempt(Optional<Lsn> last, boolean due, IntConsumer connected) {
    try (var connection = server.open(NAME, timeout)) {
      connected.accept(connection.unwrap(PGConnection.class).getBackendPID());
      return committed(connection, last, due);
    } catch (SQLException e) {
      return classify(e);
    }
  }

  /**
   * Whether an attempt is delayed by busy CPUs. Either its own process is runnable, or it waits for
   * a lock whose holders are: preempted readers can keep ProcArrayLock from every login and commit.
   * With a hung disk or a frozen process the holder is blocked instead.
   *
   * @param backend of the attempt. Until the connection is open it is not known, and the postmaster
   *     and each process that is younger than the attempt stand in for it
   */
  public static boolean waitsForCpu(ProcessId postmaster, OptionalInt backend, Duration age) {
    var all =
        Stream.concat(Stream.of(postmaster), ServerProcesses.children(postmaster).stream())
            .toList();
    var runnable = all.stream().filter(ProcessId::isRunnable).toList();
    Predicate<ProcessId> isOwn =
        backend.isPresent()
            ? it -> it.pid() == backend.getAsInt()
            : it -> it.equals(postmaster) || it.age().compareTo(age) <= 0;
    return runnable.stream().anyMatch(isOwn)
        || (runnable.size() > Runtime.getRuntime().availableProcessors()
            && all.stream().noneMatch(ProcessId::isBlocked));
  }

  private static CommitAnswer committed(Connection connection, Optional<Lsn> last, boolean due) {
    try {
      return look(connection, last, due);
    } catch (SQLException e) {
      return classify(e) instanceof CommitAnswer.Failed(var fault, var why)
          ? new CommitAnswer.Failed(fault == Fault.SILENT ? Fault.HANGING : fault, why)
          : classify(e);
    }
  }

  private static CommitAnswer look(Connection connection, Optional<Lsn> last, boolean due)
      throws SQLException {
    Lsn flushed;
    boolean waiting;
    boolean costly;
    try (var statement = connection.createStatement();
        var row = statement.executeQuery(POSITIONS)) {
      row.next();
      if (row.getBoolean(1)) {
        return new CommitAnswer.NotServing("PostgreSQL is running as a standby");
      }
      flushed = Lsn.parse(row.getString(2));
      waiting = row.getBoolean(3);
      costly = row.getBoolean(4);
    }
    if (last.isPresent() && flushed.compareTo(last.get()) > 0) {
      return new CommitAnswer.Written(flushed);
    }
    return waiting || (due && !costly) ? commit(connection) : new CommitAnswer.Idle(flushed);
  }

  private static CommitAnswer commit(Connection connection) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute("SET synchronous_commit = local");
      statement.execute("SELECT pg_logical_emit_message(true, 'matriarch', '')");
      try (var row = statement.executeQuery("SELECT pg_current_wal_flush_lsn()::text")) {
        row.next();
        return new CommitAnswer.Written(Lsn.parse(row.getString(1)));
      }
    }
  }

  static CommitAnswer classify(SQLException e) {
    return CommitAnswer.of(LoginErrors.classify(e));
  }
}
