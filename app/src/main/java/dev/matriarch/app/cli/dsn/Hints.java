package dev.matriarch.app.cli.dsn;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What an application must set or know beyond its connection string. */
final class Hints {
  private static final String SESSION_STATE =
      "this route is only for an application that keeps no session state. For SET, migrations,"
          + " advisory locks and LISTEN, use --route direct.";

  private static final String OTHER_DRIVERS =
      "this string is for psql, pgbench and psycopg2. For another driver, use its own form of"
          + " --for, or else --route direct: through PgBouncer, PHP's PDO and Perl's DBD::Pg can"
          + " report a commit that was rolled back.";

  private static final String JDBC_SESSION_SETTINGS =
      "through PgBouncer, setTransactionIsolation, setSchema and currentSchema can lose updates or"
          + " write into another schema, without an error. If the application sets an isolation"
          + " level or a schema, also through HikariCP or Spring's @Transactional, use --route"
          + " direct.";

  private static final String HOST_LIST =
      "while the first host is dead, each new connection waits for the connect timeout, and Ruby"
          + " pg 1.4, psycopg before 3.1.13, asyncpg and pgx 4 do not connect at all.";

  private static final String SOCKET_TIMEOUT =
      "append &socketTimeout=SECONDS, longer than your slowest statement. Without it, a session on"
          + " a dead host waits for the operating system's TCP timeouts, 15 minutes or more.";

  private static final String LIMIT =
      "%s ends a session that waits for a dead host, but also any statement that takes "
          + Driver.STATEMENT_SECONDS
          + " s. Keep it above your slowest statement.";

  private Hints() {}

  /**
   * The hints for a string.
   *
   * @param recommended the route to use instead of a host list
   */
  static List<String> of(Driver driver, Destination to, Route recommended) {
    var ofRoute =
        switch (to.kind()) {
          case HAPROXY, HAPROXY_READ ->
              to.isPooled() ? Stream.of(SESSION_STATE) : Stream.<String>empty();
          case VIRTUAL_IP -> onVirtualIp(driver);
          case HOST_LIST ->
              Stream.of(
                  driver == Driver.JDBC ? SOCKET_TIMEOUT : HOST_LIST,
                  "--route %s is recommended instead. It needs HAProxy, and no timeouts in the driver."
                      .formatted(recommended));
        };
    return Stream.concat(onPgBouncer(driver, to).stream(), ofRoute).toList();
  }

  private static Stream<String> onVirtualIp(Driver driver) {
    return switch (driver) {
      case LIBPQ, URL, PSYCOPG, SQLALCHEMY, DJANGO -> Stream.of();
      case JDBC -> Stream.of(LIMIT.formatted("socketTimeout"));
      case ASYNCPG ->
          Stream.of(
              LIMIT.formatted("command_timeout"),
              "take connections with pool.acquire(timeout=5), or the pool waits forever for one"
                  + " that has timed out.");
      case NODE_POSTGRES ->
          Stream.of(
              LIMIT.formatted("query_timeout"),
              "a URL cannot carry these options, so pass them to the pool: connectionTimeoutMillis:"
                  + " 5000, keepAlive: true, keepAliveInitialDelayMillis: 2000.");
      case PGX, PGX4 ->
          Stream.of(
              "give each call a context with a deadline. A URL cannot carry one, and without it a"
                  + " session can wait 5 minutes for a dead host.");
    };
  }

  private static Optional<String> onPgBouncer(Driver driver, Destination to) {
    if (!to.isPooled()) {
      return Optional.empty();
    }
    return switch (driver) {
      case LIBPQ, URL -> Optional.of(OTHER_DRIVERS);
      case NODE_POSTGRES ->
          Optional.of(
                  "with PgBouncer before 1.22, queries that have a name fail, as those of"
                      + " graphile-worker do. Give them --route direct.")
              .filter(_ -> to.losesNamedStatements());
      case PGX -> Optional.of("this URL is for pgx 5. For version 4, use --for pgx4.");
      case JDBC -> Optional.of(JDBC_SESSION_SETTINGS);
      case DJANGO ->
          Optional.of(
              "through PgBouncer, the role of assume_role applies to other clients instead. With"
                  + " that option, use --route direct.");
      case PSYCOPG, SQLALCHEMY, ASYNCPG, PGX4 -> Optional.empty();
    };
  }
}
