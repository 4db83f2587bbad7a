package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.CollationQuery;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports the databases whose indexes were built with another version of a collation than the
 * primary has. A standby reports only how it differs from the primary.
 */
public final class CollationWatch {
  private static final Duration EVERY = Duration.ofSeconds(15);
  private static final Duration LIMIT = Duration.ofMinutes(5);

  /** Limits the size of the member's status. Further ones appear as these are corrected. */
  private static final int REPORTED_MAX = 5;

  /** The users' databases first. */
  private static final String DATABASES =
      """
      SELECT datname, quote_ident(datname), pg_postmaster_start_time() FROM pg_database
      WHERE datallowconn AND datconnlimit <> -2 ORDER BY oid < 16384, datname
      """;

  private static final String DEFAULTS =
      """
      SELECT datname, 'the default collation', datcollversion, actual,
        format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname)
      FROM pg_database, pg_database_collation_actual_version(oid) actual
      WHERE datcollversion <> actual
      """;

  private static final String NAMED =
      """
      WITH used AS MATERIALIZED (
        SELECT oid, format('%s.%I', collnamespace::regnamespace, collname) AS name, collversion
        FROM IN_USE)
      SELECT current_database(), 'collation ' || name, collversion, actual,
        format('ALTER COLLATION %s REFRESH VERSION', name)
      FROM used, pg_collation_actual_version(oid) actual
      WHERE collversion <> actual ORDER BY name LIMIT ?
      """
          .replace("IN_USE", CollationQuery.NAMED_IN_USE);

  private record Stale(String database, String text, String refresh) {
    static Stale of(ResultSet row) throws SQLException {
      return new Stale(
          row.getString(1),
          "%s (version %s, now %s)".formatted(row.getString(2), row.getString(3), row.getString(4)),
          row.getString(5));
    }
  }

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;

  /**
   * The rows of {@link #DATABASES} whose named collations are current. Finding out takes a session,
   * and holds until PostgreSQL restarts with other libraries.
   */
  private final Set<List<String>> current = new HashSet<>();

  public CollationWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("compare the collation versions", EVERY, LIMIT, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (!node.holdsLease() || !node.postgres().wasPrimary()) {
      // The delay keeps the logins away from the first commits after a promotion.
      checks.suspend(now.plusSeconds(5));
      report(List.of());
    } else if (node.postgres().primary().isPresent()) {
      checks.run(now, this::check);
    }
  }

  /** Reads the catalogs once, and blocks meanwhile. */
  public void check() throws SQLException {
    List<List<String>> databases;
    List<Stale> defaults;
    try (var connection = open(host.local())) {
      databases = Sql.rows(connection, DATABASES, Sql::columns);
      defaults =
          connection.getMetaData().getDatabaseMajorVersion() >= 15
              ? Sql.rows(connection, DEFAULTS, Stale::of)
              : List.of();
    }
    current.retainAll(Set.copyOf(databases));
    var found = new ArrayList<Condition>();
    for (var database : databases) {
      var stale = new ArrayList<>(defaults);
      stale.removeIf(it -> !it.database().equals(database.getFirst()));
      if (found.size() < REPORTED_MAX && !current.contains(database)) {
        stale.addAll(named(database));
      }
      if (!stale.isEmpty()) {
        found.add(condition(database.get(1), stale));
      }
    }
    report(found);
  }

  private List<Stale> named(List<String> database) throws SQLException {
    List<Stale> stale;
    try (var connection = open(host.local().in(database.getFirst()))) {
      stale = Sql.rows(connection, NAMED, Stale::of, REPORTED_MAX);
    } catch (SQLException e) {
      if (!CollationQuery.isClosedDatabase(e)) {
        throw e;
      }
      stale = List.of();
    }
    if (stale.isEmpty()) {
      current.add(database);
    }
    return stale;
  }

  private static Connection open(PgConnection server) throws SQLException {
    return server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT);
  }

  private static Condition condition(String database, List<Stale> stale) {
    return ConditionCode.COLLATION_CHANGED
        .of(
            "has another glibc or ICU than the one that sorted database %s, so its indexes on text can return wrong results: %s"
                .formatted(
                    database, stale.stream().map(Stale::text).collect(Collectors.joining(", "))))
        .advise(
            "In that database, run one at a time: REINDEX DATABASE %s; %s"
                .formatted(
                    database,
                    stale.stream().map(Stale::refresh).collect(Collectors.joining("; "))));
  }

  private void report(List<Condition> found) {
    for (var i = 0; i < REPORTED_MAX; i++) {
      problems.report("collation " + i, found.stream().skip(i).findFirst());
    }
  }
}
