package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What an upgrade has to know about the running server.
 *
 * @param installUser the role that initdb created
 * @param initdbOptions those that pg_upgrade requires to be equal, except for checksums
 * @param settings those that the schema, the tables or the control file can depend on
 */
record ServerFacts(
    String installUser,
    List<String> initdbOptions,
    boolean hasChecksums,
    SortedMap<String, String> settings) {
  private static final String SETTINGS =
      """
      SELECT name, setting FROM pg_settings WHERE name IN (
        'dynamic_library_path', 'max_connections', 'max_locks_per_transaction',
        'max_prepared_transactions', 'max_replication_slots', 'max_wal_senders',
        'shared_preload_libraries', 'track_commit_timestamp', 'wal_level', 'wal_log_hints',
        'output_plugin_libraries', 'cron.database_name')
      """;

  /** The columns of pg_database differ between versions. */
  private static final String OPTIONS =
      """
      SELECT option FROM pg_database d, to_jsonb(d) j, unnest(ARRAY[
        '--encoding=' || pg_encoding_to_char(encoding),
        '--lc-collate=' || datcollate,
        '--lc-ctype=' || datctype,
        '--locale-provider=' || CASE j->>'datlocprovider' WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END,
        CASE j->>'datlocprovider' WHEN 'i' THEN '--icu-locale=' WHEN 'b' THEN '--builtin-locale=' END
          || coalesce(j->>'datlocale', j->>'daticulocale'),
        '--wal-segsize=' || pg_size_bytes(current_setting('wal_segment_size')) / 1048576]) option
      WHERE datname = 'template0' AND option IS NOT NULL
      """;

  static ServerFacts of(PostgresHost host) throws SQLException {
    try (var connection = open(host.local())) {
      return new ServerFacts(
          Sql.value(connection, "SELECT rolname FROM pg_roles WHERE oid = 10").orElseThrow(),
          Sql.rows(connection, OPTIONS, row -> row.getString(1)),
          Sql.value(connection, "SHOW data_checksums").equals(Optional.of("on")),
          settings(host, SETTINGS));
    }
  }

  /** For a query of names and values. */
  static SortedMap<String, String> settings(PostgresHost host, String sql) throws SQLException {
    try (var connection = open(host.local())) {
      var settings = new TreeMap<String, String>();
      Sql.rows(connection, sql, Sql::columns)
          .forEach(it -> settings.put(it.getFirst(), it.getLast()));
      return settings;
    }
  }

  /** The first column of the rows, in the database {@code postgres}. */
  static List<String> query(PostgresHost host, String sql) throws SQLException {
    return query(host.local(), sql);
  }

  /** For a query with few rows. */
  static SortedSet<String> queryAllDatabases(PostgresHost host, String sql)
      throws IOException, SQLException {
    var rows = new TreeSet<String>();
    scanAllDatabases(host, sql, rows::add);
    return rows;
  }

  /** Gets the first column of each row. */
  interface RowConsumer {
    void accept(String value) throws IOException;
  }

  static void scanAllDatabases(PostgresHost host, String sql, RowConsumer consumer)
      throws IOException, SQLException {
    for (var database :
        query(host, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2")) {
      try (var connection = open(host.local().in(database))) {
        Sql.execute(connection, "DECLARE scan CURSOR WITH HOLD FOR " + sql);
        List<String> rows;
        do {
          rows = Sql.rows(connection, "FETCH 1000 FROM scan", row -> row.getString(1));
          for (var row : rows) {
            consumer.accept(row);
          }
        } while (!rows.isEmpty());
      }
    }
  }

  private static List<String> query(PgConnection server, String sql) throws SQLException {
    try (var connection = open(server)) {
      return Sql.rows(connection, sql, row -> row.getString(1));
    }
  }

  private static Connection open(PgConnection server) throws SQLException {
    return server.open(PgConnection.SHORT_JOB, PgConnection.LONG_STATEMENT_TIMEOUT);
  }
}
