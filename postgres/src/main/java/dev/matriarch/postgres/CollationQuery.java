package dev.matriarch.postgres;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.settings.Collations;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the facts of {@link Collations} from the local PostgreSQL. It blocks. */
public record CollationQuery(PostgresHost host) {
  /**
   * Follows {@code FROM}. Only the collations in use: initdb imports hundreds. pg_depend omits
   * built-in ones, such as unicode.
   */
  public static final String NAMED_IN_USE =
      """
      pg_collation WHERE collversion <> '' AND oid IN (
        SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND deptype = 'n'
        UNION SELECT unnest(indcollation) FROM pg_index
        UNION SELECT attcollation FROM pg_attribute)
      """;

  private static final Map<String, String> PROVIDERS =
      Map.of("c", Collations.LIBC, "i", Collations.ICU);

  /** The catalog is replicated, so all members ask about the same collation. */
  private static final String COLLATION =
      """
      SELECT pg_collation_actual_version((SELECT oid FROM pg_collation
        WHERE collprovider::text = ? AND collversion <> ''
        ORDER BY split_part(collname, '.', 1) IN (SELECT split_part(datcollate, '.', 1) FROM pg_database) DESC, oid LIMIT 1))
      """;

  /** For a locale that was installed after initdb, and so has no collation. */
  private static final String DATABASE_COLLATION =
      """
      SELECT pg_database_collation_actual_version(min(oid)) FROM pg_database
      WHERE datlocprovider::text = ? AND datcollversion <> ''
      """;

  private static final String LOCALES =
      "SELECT DISTINCT unnest(ARRAY[datcollate, datctype])::text FROM pg_database ORDER BY 1";

  private static final String UNRECORDED_DEFAULTS =
      """
      SELECT DISTINCT datlocprovider::text FROM pg_database
      WHERE datallowconn AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid)
      """;

  private static final String UNRECORDED_DEFAULTS_BEFORE_15 =
      "SELECT DISTINCT 'c' FROM pg_database WHERE datallowconn AND datcollate !~"
          + " '^(C$|C[.]|POSIX$)'";

  private static final String UNRECORDED_NAMED =
      """
      WITH used AS MATERIALIZED (SELECT oid, collprovider, collversion FROM %s)
      SELECT DISTINCT collprovider::text FROM used WHERE collversion <> pg_collation_actual_version(oid)
      """
          .formatted(NAMED_IN_USE);

  /** For {@link Collations#withOwn}; one short session. */
  public Map<String, String> versions() throws SQLException {
    try (var connection = open(host.local())) {
      return versions(connection);
    }
  }

  static Map<String, String> versions(Connection connection) throws SQLException {
    var found = new HashMap<String, String>();
    for (var provider : PROVIDERS.entrySet()) {
      collationVersion(connection, provider.getKey())
          .ifPresent(it -> found.put(provider.getValue(), it));
    }
    for (var locale : Sql.rows(connection, LOCALES, row -> row.getString(1))) {
      if (!isInstalled(connection, locale)) {
        found.put(Collations.LOCALE + locale, Collations.MISSING);
      }
    }
    return found;
  }

  /** For {@link Collations#withCatalog}, by the databases' default collations; one session. */
  public List<String> unrecordedDefaults() throws SQLException {
    try (var connection = open(host.local())) {
      return providers(
          connection,
          connection.getMetaData().getDatabaseMajorVersion() >= 15
              ? UNRECORDED_DEFAULTS
              : UNRECORDED_DEFAULTS_BEFORE_15);
    }
  }

  /** The same by the named collations, for each database. That takes a session in each. */
  public List<List<String>> unrecordedNamed() throws SQLException {
    var found = new ArrayList<List<String>>();
    for (var database : new ProfileQuery(host).databases()) {
      try (var connection = open(host.local().in(database))) {
        found.add(providers(connection, UNRECORDED_NAMED));
      } catch (SQLException e) {
        if (!isClosedDatabase(e)) {
          throw e;
        }
      }
    }
    return found;
  }

  /** pg_hba need not admit the agent to a database, which may be dropped or lack its locale. */
  public static boolean isClosedDatabase(SQLException failure) {
    return String.valueOf(failure.getSQLState()).matches("28...|3D000|55000")
        || String.valueOf(failure.getMessage()).contains("setlocale()");
  }

  private static List<String> providers(Connection connection, String sql) throws SQLException {
    return Sql.rows(connection, sql, row -> PROVIDERS.getOrDefault(row.getString(1), ""));
  }

  private static Connection open(PgConnection server) throws SQLException {
    return server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT);
  }

  /** PostgreSQL refuses all sessions in a database whose locale the host lacks. */
  private static boolean isInstalled(Connection connection, String locale) throws SQLException {
    try {
      Sql.execute(connection, "SELECT set_config('lc_time', ?, true)", locale);
      return true;
    } catch (SQLException e) {
      if (!"22023".equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }

  private static Optional<String> collationVersion(Connection connection, String provider)
      throws SQLException {
    try {
      var version = Sql.value(connection, COLLATION, provider);
      return version.isEmpty() && connection.getMetaData().getDatabaseMajorVersion() >= 15
          ? Sql.value(connection, DATABASE_COLLATION, provider)
          : version;
    } catch (SQLException e) {
      // This host lacks the locale, or the provider.
      if (String.valueOf(e.getSQLState()).matches("22023|0A000|XX000")) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
