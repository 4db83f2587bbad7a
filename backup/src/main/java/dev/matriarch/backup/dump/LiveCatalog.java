package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * What the cluster has now, and a dump can therefore refer to. Reading it locks no table.
 *
 * @param definitions the {@link #DEFINITIONS} of the database
 * @param obstacle why tables must not be loaded into the database
 */
public record LiveCatalog(
    Set<String> roles,
    Set<String> tablespaces,
    Set<String> definitions,
    Optional<String> obstacle) {
  static final String TABLESPACES = "SELECT spcname FROM pg_tablespace";

  /** Equal texts mean that one object can stand in for the other. */
  static final String DEFINITIONS =
      """
      SELECT concat_ws(' ', 'type', t.oid::regtype, typtype, typnotnull,
          format_type(nullif(typbasetype, 0), typtypmod),
          (SELECT array_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid),
          (SELECT array_agg(pg_get_constraintdef(oid) ORDER BY conname) FROM pg_constraint WHERE contypid = t.oid),
          (SELECT array_agg((attname, format_type(atttypid, atttypmod))::text ORDER BY attnum)
            FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped),
          (SELECT rngsubtype::regtype FROM pg_range WHERE rngtypid = t.oid)),
        t.tableoid, t.oid
      FROM pg_type t LEFT JOIN pg_class c ON c.oid = typrelid
      WHERE t.oid >= 16384 AND typtype <> 'b' AND coalesce(relkind = 'c', true)
      UNION ALL
      SELECT format('collation %s.%I', collnamespace::regnamespace, collname), tableoid, oid
      FROM pg_collation WHERE oid >= 16384
      UNION ALL
      SELECT format('extension %I %s', extname, extnamespace::regnamespace), tableoid, oid FROM pg_extension
      """;

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final String ACCEPTS_CONNECTIONS =
      "SELECT 1 FROM pg_database WHERE datname = ? AND datallowconn AND datconnlimit <> -2";

  /** A subscriber stops at the first row of a table that it does not have. */
  private static final String PUBLISHES_ALL =
      "SELECT pubname FROM pg_publication WHERE puballtables";

  public static LiveCatalog read(PgConnection server, String database) throws SQLException {
    Set<String> roles;
    Set<String> tablespaces;
    try (var connection = server.open(PgConnection.SHORT_JOB, TIMEOUT)) {
      var sql = new Statements(connection);
      roles = Set.copyOf(sql.texts("SELECT rolname FROM pg_roles"));
      tablespaces = Set.copyOf(sql.texts(TABLESPACES));
      if (sql.texts(ACCEPTS_CONNECTIONS, database).isEmpty()) {
        var obstacle = "the cluster has no usable database \"%s\"".formatted(database);
        return new LiveCatalog(roles, tablespaces, Set.of(), Optional.of(obstacle));
      }
    }
    try (var connection = server.in(database).open(PgConnection.SHORT_JOB, TIMEOUT)) {
      var obstacle =
          Sql.value(connection, PUBLISHES_ALL)
              .map("publication \"%s\" would send them to subscribers that lack them"::formatted);
      var definitions =
          obstacle.isPresent()
              ? Set.<String>of()
              : Set.copyOf(new Statements(connection).texts(DEFINITIONS));
      return new LiveCatalog(roles, tablespaces, definitions, obstacle);
    }
  }
}
