package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.response.SwitchoverCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds what a primary has that its successor would not: unlogged rows, and index builds. */
public final class UnreplicatedWork {
  private static final int NAMED_MAX = 20;

  /** Those with an index build first, in case the time runs out. A standby has nothing to lose. */
  private static final String DATABASES =
      """
      SELECT datname, quote_ident(datname) FROM pg_database
      WHERE datallowconn AND datconnlimit <> -2 AND NOT pg_is_in_recovery()
      ORDER BY oid NOT IN (SELECT datid FROM pg_stat_progress_create_index), oid < 16384, datname
      """;

  /**
   * Whether a session in this database could find anything. Listing its files is far cheaper than a
   * login, and each unlogged table has one that ends in _init.
   */
  private static final String MAY_HAVE_WORK =
      """
      SELECT 1 FROM pg_database db WHERE datname = ? AND (
        db.oid IN (SELECT datid FROM pg_stat_progress_create_index)
        OR db.oid IN (SELECT pg_tablespace_databases(oid) FROM pg_tablespace WHERE spcname !~ '^pg_')
        OR EXISTS (SELECT FROM pg_ls_dir('base/' || db.oid, true, false) file WHERE right(file, 5) = '_init'))
      """;

  private static final String BUILDS =
      """
      SELECT DISTINCT format('%I.%s', datname, relid::regclass) FROM pg_stat_progress_create_index
      WHERE datname = current_database() AND command LIKE '%CONCURRENTLY' ORDER BY 1
      """;

  /** Unlike pg_relation_size, this waits for no lock. */
  private static final String TABLES =
      """
      SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r'
        AND (pg_stat_file(pg_relation_filepath(oid), true)).size > 0 ORDER BY 1
      """;

  private final PgConnection server;
  private final Duration deadline;
  private final List<String> tables = new ArrayList<>();
  private final List<String> builds = new ArrayList<>();
  private final List<String> unchecked = new ArrayList<>();

  private UnreplicatedWork(PgConnection server, Duration deadline) {
    this.server = server;
    this.deadline = deadline;
  }

  /** Blocks for about {@code limit} at most, with one session at a time. */
  public static SwitchoverCheck of(PgConnection server, Duration limit) throws SQLException {
    return new UnreplicatedWork(server, HostClock.now().plus(limit)).search();
  }

  private SwitchoverCheck search() throws SQLException {
    var databases = new ArrayList<List<String>>();
    try (var connection = open(server)) {
      for (var database : Sql.rows(connection, DATABASES, Sql::columns)) {
        if (isLate() || Sql.value(connection, MAY_HAVE_WORK, database.getFirst()).isPresent()) {
          databases.add(database);
        }
      }
    }
    for (var database : databases) {
      if (isLate() || !searchIn(database.getFirst(), database.getLast())) {
        unchecked.add(database.getLast());
      }
    }
    return new SwitchoverCheck(
        Stream.of(
                sentence(
                    "A switchover empties these unlogged tables: %s. To keep a table's rows, first"
                        + " run ALTER TABLE ... SET LOGGED.",
                    tables),
                sentence(
                    "A switchover aborts the concurrent index builds on these tables, and leaves"
                        + " invalid indexes: %s.",
                    builds),
                sentence(
                    "These databases could not be checked for unlogged tables and index builds:"
                        + " %s.",
                    unchecked))
            .flatMap(Optional::stream)
            .toList());
  }

  /** False if it fails, as when pg_hba does not admit the agent to this database. */
  private boolean searchIn(String database, String quoted) {
    try (var connection = open(server.in(database))) {
      builds.addAll(Sql.rows(connection, BUILDS, row -> row.getString(1)));
      for (var table : Sql.rows(connection, TABLES, row -> row.getString(1))) {
        if (isLate() || mayHaveRows(connection, table)) {
          tables.add(quoted + "." + table);
        }
      }
      return true;
    } catch (SQLException _) {
      return false;
    }
  }

  /** A table keeps its pages when its rows are deleted. One that is locked is given up quickly. */
  private static boolean mayHaveRows(Connection connection, String table) {
    try {
      Sql.execute(connection, "SET lock_timeout = '50ms'; SET synchronous_commit = local");
      return Sql.value(connection, "SELECT 1 FROM ONLY %s LIMIT 1".formatted(table)).isPresent();
    } catch (SQLException _) {
      return true;
    }
  }

  private boolean isLate() {
    return HostClock.now().compareTo(deadline) >= 0;
  }

  private static Connection open(PgConnection server) throws SQLException {
    return server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT);
  }

  private static Optional<String> sentence(String text, List<String> names) {
    var named = String.join(", ", names.stream().limit(NAMED_MAX).toList());
    var more = names.size() > NAMED_MAX ? " and %d more".formatted(names.size() - NAMED_MAX) : "";
    return Optional.of(PlainText.line(text.formatted(named + more))).filter(_ -> !names.isEmpty());
  }
}
