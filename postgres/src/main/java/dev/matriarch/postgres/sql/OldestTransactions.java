package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.postgres.OpenTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Describes the client transactions that have run for more than a second, oldest first. Statements
 * are left out, because they can contain secrets.
 */
public final class OldestTransactions {
  /**
   * A concurrent index build consists of several transactions, so its statement is older than the
   * current one. It comes first, because aborting it leaves an invalid index.
   */
  private static final String QUERY =
      """
      SELECT a.pid,
             concat_ws(', ', 'user ' || quote_ident(a.usename),
                       round(extract(epoch FROM now() - least(a.xact_start, a.query_start))) || ' s',
                       i.command)
        FROM pg_stat_activity a LEFT JOIN pg_stat_progress_create_index i ON i.pid = a.pid
       WHERE a.backend_type = 'client backend' AND a.application_name NOT IN (?, ?)
         AND a.xact_start IS NOT NULL
         AND least(a.xact_start, a.query_start) < now() - interval '1 second'
       ORDER BY i.command IS NULL, least(a.xact_start, a.query_start)\
      """;

  private OldestTransactions() {}

  public static List<OpenTransaction> on(PgConnection server) throws SQLException {
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return on(connection);
    }
  }

  public static List<OpenTransaction> on(Connection connection) throws SQLException {
    return Sql.rows(
        connection,
        QUERY,
        row -> new OpenTransaction(row.getInt(1), PlainText.line(row.getString(2))),
        PgConnection.SHORT_JOB,
        PgConnection.HEARTBEAT);
  }
}
