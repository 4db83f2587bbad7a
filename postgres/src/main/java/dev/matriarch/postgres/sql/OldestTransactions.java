package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.PlainText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the client transactions that have run for more than a second, oldest first. Statements
 * are left out, because they can contain secrets.
 */
public final class OldestTransactions {
  private static final int NAMED_MAX = 3;

  /**
   * A concurrent index build consists of several transactions, so its statement is older than the
   * current one. It comes first, because aborting it leaves an invalid index.
   */
  private static final String QUERY =
      """
      SELECT concat_ws(', ', 'pid ' || a.pid, 'user ' || quote_ident(a.usename),
                       round(extract(epoch FROM now() - least(a.xact_start, a.query_start))) || ' s',
                       i.command)
        FROM pg_stat_activity a LEFT JOIN pg_stat_progress_create_index i ON i.pid = a.pid
       WHERE a.backend_type = 'client backend' AND a.application_name NOT IN (?, ?)
         AND a.xact_start IS NOT NULL
         AND least(a.xact_start, a.query_start) < now() - interval '1 second'
       ORDER BY i.command IS NULL, least(a.xact_start, a.query_start)\
      """;

  private OldestTransactions() {}

  public static List<String> on(PgConnection server) throws SQLException {
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return on(connection);
    }
  }

  public static List<String> on(Connection connection) throws SQLException {
    var all =
        Sql.rows(
            connection,
            QUERY,
            row -> PlainText.line(row.getString(1)),
            PgConnection.SHORT_JOB,
            PgConnection.HEARTBEAT);
    if (all.size() <= NAMED_MAX) {
      return all;
    }
    var named = new ArrayList<>(all.subList(0, NAMED_MAX));
    named.add("and %d more".formatted(all.size() - NAMED_MAX));
    return List.copyOf(named);
  }
}
