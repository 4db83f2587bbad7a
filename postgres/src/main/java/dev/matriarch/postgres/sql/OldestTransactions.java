package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.sql.SQLException;
import java.util.List;

/** Describes the client transactions that have run for longest. */
public final class OldestTransactions {
  private static final String QUERY =
      """
      SELECT format('pid %s, user %I, %s s', pid, usename, round(extract(epoch FROM now() - xact_start)))
        FROM pg_stat_activity
       WHERE backend_type = 'client backend' AND xact_start < now() - interval '1 second'
       ORDER BY xact_start LIMIT 3\
      """;

  private OldestTransactions() {}

  public static List<String> on(PgConnection server) throws SQLException {
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.rows(connection, QUERY, row -> row.getString(1));
    }
  }
}
