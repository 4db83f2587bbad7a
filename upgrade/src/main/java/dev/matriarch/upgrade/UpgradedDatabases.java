package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Work in each database of this member's server, once it runs the new version. It blocks. */
record UpgradedDatabases(PostgresHost host) {
  private static final int FIRST_KEEPING_STATISTICS = 18;
  private static final int JOBS_MAX = 4;

  /** Neither vacuumdb nor autovacuum analyzes a partitioned table. A root includes its subtrees. */
  private static final String ANALYZE_PARENTS =
      """
      SELECT format('ANALYZE %s', oid::regclass) FROM pg_class c
      WHERE relkind = 'p' AND NOT relispartition AND relpersistence <> 't'
      AND NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = c.oid)
      """;

  private static final String READ_FIRST_PAGES =
      """
      SELECT format('SELECT FROM ONLY %s WHERE ctid = %L', c.oid::regclass, '(0,1)')
      FROM pg_class c JOIN pg_am a ON a.oid = relam
      WHERE relkind = 'r' AND relpersistence = 'p' AND amname = 'heap' AND c.oid >= 16384
      ORDER BY relpages DESC, c.oid LIMIT 100
      """;

  /** Clients are at work: a table is locked or was dropped, or the query conflicts with replay. */
  private static final Pattern CONCURRENT_USE = Pattern.compile("55P03|42P01|3F000|40001|40P01");

  void analyze(int major) throws IOException, SQLException {
    var jobs = Math.min(JOBS_MAX, Runtime.getRuntime().availableProcessors());
    var options = new ArrayList<>(List.of("--all", "--analyze-in-stages", "--jobs=" + jobs));
    if (major >= FIRST_KEEPING_STATISTICS) {
      options.add("--missing-stats-only");
    }
    Programs.of(host, major).runClient("vacuumdb", options);
    executeResults("SET synchronous_commit = local", ANALYZE_PARENTS);
  }

  /** Fails if the table files do not fit the catalog or the control file. */
  void readTables() throws SQLException {
    executeResults("SET lock_timeout = '100ms'; SET enable_seqscan = off", READ_FIRST_PAGES);
  }

  private void executeResults(String settings, String query) throws SQLException {
    for (var database :
        ServerFacts.query(
            host, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2")) {
      try (var connection =
              host.local()
                  .in(database)
                  .open(PgConnection.SHORT_JOB, PgConnection.LONG_STATEMENT_TIMEOUT);
          var statement = connection.createStatement()) {
        var commands = Sql.rows(connection, query, row -> row.getString(1));
        statement.execute(settings);
        for (var command : commands) {
          try {
            statement.execute(command);
          } catch (SQLException e) {
            if (!CONCURRENT_USE.matcher(String.valueOf(e.getSQLState())).matches()) {
              throw e;
            }
          }
        }
      }
    }
  }
}
