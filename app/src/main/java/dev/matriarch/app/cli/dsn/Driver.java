package dev.matriarch.app.cli.dsn;

import dev.matriarch.app.client.CliFailure;
import java.util.Locale;
import java.util.Optional;

/**
 * The values of {@code --for}, and the settings that each driver needs. Most drivers reject a
 * setting that they do not know, or pass it on to a server that does.
 */
enum Driver {
  LIBPQ,
  URL,
  JDBC,
  PSYCOPG,
  SQLALCHEMY,
  DJANGO,
  ASYNCPG,
  NODE_POSTGRES,
  PGX,
  PGX4;

  /** The limit for a statement, in drivers whose strings cannot set keepalives. */
  static final int STATEMENT_SECONDS = 30;

  private static final String READ_ONLY = "default_transaction_read_only";

  private static final int CONNECT_SECONDS = 2;

  /** For drivers whose timeout covers the logins of a whole pool, which share the client's CPU. */
  private static final int LOGIN_SECONDS = 5;

  /** Keepalives cover a session that waits for an answer, tcp_user_timeout one that sends. */
  private static final Settings LIBPQ_TIMEOUTS =
      Settings.of("connect_timeout", CONNECT_SECONDS)
          .with("keepalives_idle", 2)
          .with("keepalives_interval", 1)
          .with("keepalives_count", 3)
          .with("tcp_user_timeout", 5000);

  /** Why some version that is in use cannot work with a host list. */
  Optional<String> hostListObstacle() {
    return switch (this) {
      case LIBPQ, URL, JDBC, SQLALCHEMY, DJANGO -> Optional.empty();
      case PSYCOPG -> Optional.of("before 3.1.13, it never gets past a dead first host");
      case ASYNCPG, PGX4 -> Optional.of("some versions never get past a dead first host");
      case PGX -> Optional.of("no setting ends its sessions on a dead host");
      case NODE_POSTGRES -> Optional.of("it takes only one host");
    };
  }

  String connectionString(Destination to, Login login) {
    var servers = to.servers();
    var options =
        choice(to.choice())
            .with(login.tls())
            .with(timeouts(to).onlyIf(to.needsTimeouts()))
            .with(waitForPrimary(to))
            .with(statements(to))
            .with(readOnly(to));
    return switch (this) {
      case LIBPQ -> Syntax.conninfo(Syntax.keywords(servers, login).with(options));
      case URL -> Syntax.url(servers, login, options);
      case JDBC -> Syntax.jdbcUrl(servers, login, options);
      case PSYCOPG -> Syntax.json(Syntax.keywords(servers, login).with(options));
      case SQLALCHEMY -> Syntax.cautiousUrl("postgresql+psycopg2", servers, login, options);
      case DJANGO -> Syntax.json(django(to, login, options));
      case ASYNCPG ->
          Syntax.json(
              Settings.of("dsn", Syntax.url(servers, login, login.tls()))
                  .with(timeouts(to).onlyIf(to.needsTimeouts()))
                  .with(statements(to))
                  .with(readOnly(to)));
      case NODE_POSTGRES -> Syntax.nodeUrl(servers, login, options.with(nodeTls(login)));
      case PGX, PGX4 -> Syntax.cautiousUrl("postgresql", servers, login, options);
    };
  }

  private Settings choice(Destination.Choice choice) {
    return switch (choice) {
      case ANY -> Settings.NONE;
      case PRIMARY ->
          this == JDBC
              ? Settings.of("targetServerType", "primary")
              : Settings.of("target_session_attrs", "read-write");
      case STANDBY ->
          this == JDBC
              ? Settings.of("targetServerType", "secondary").with("loadBalanceHosts", true)
              : Settings.of("target_session_attrs", "standby");
    };
  }

  /** pgjdbc would give up on TLS after 5 s, while HAProxy holds its connection for up to 30 s. */
  private Settings waitForPrimary(Destination to) {
    return Settings.of("sslResponseTimeout", 30_000)
        .onlyIf(this == JDBC && to.kind() == Destination.Kind.HAPROXY && !to.isPooled());
  }

  /** A startup parameter, so that a pool's RESET ALL keeps it. */
  private Settings readOnly(Destination to) {
    var setting =
        this == ASYNCPG
            ? Settings.of("server_settings", Settings.of(READ_ONLY, "on"))
            : Settings.of("options", "-c %s=on".formatted(READ_ONLY));
    return setting.onlyIf(to.kind() == Destination.Kind.HAPROXY_READ);
  }

  /** What ends a connection attempt, and a session that waits for a dead host. */
  private Settings timeouts(Destination to) {
    return switch (this) {
      case LIBPQ, URL, PSYCOPG, SQLALCHEMY, DJANGO -> LIBPQ_TIMEOUTS;
      case JDBC ->
          to.kind() == Destination.Kind.HOST_LIST
              ? Settings.of("connectTimeout", 1)
                  .with("hostRecheckSeconds", 1)
                  .with("tcpKeepAlive", true)
              : Settings.of("connectTimeout", CONNECT_SECONDS)
                  .with("socketTimeout", STATEMENT_SECONDS);
      case ASYNCPG ->
          Settings.of("timeout", LOGIN_SECONDS).with("command_timeout", STATEMENT_SECONDS);
      case NODE_POSTGRES -> Settings.of("query_timeout", STATEMENT_SECONDS * 1000);
      case PGX, PGX4 -> Settings.of("connect_timeout", LOGIN_SECONDS);
    };
  }

  /**
   * What turns named prepared statements off. psycopg with a libpq before 17, and pgx 4, need that
   * on every PgBouncer: they close a statement with DEALLOCATE, whose name it does not translate.
   */
  private Settings statements(Destination to) {
    return switch (this) {
      case LIBPQ, URL, SQLALCHEMY, DJANGO, NODE_POSTGRES -> Settings.NONE;
      case JDBC -> Settings.of("prepareThreshold", 0).onlyIf(to.losesNamedStatements());
      case ASYNCPG -> Settings.of("statement_cache_size", 0).onlyIf(to.losesNamedStatements());
      case PGX ->
          Settings.of("default_query_exec_mode", "cache_describe")
              .onlyIf(to.losesNamedStatements());
      case PSYCOPG -> Settings.of("prepare_threshold", Settings.Null.VALUE).onlyIf(to.isPooled());
      case PGX4 -> Settings.of("statement_cache_mode", "describe").onlyIf(to.isPooled());
    };
  }

  /** Django's own cursors outlive their transactions. It takes 1 for True, which is not JSON. */
  private static Settings django(Destination to, Login login, Settings options) {
    var name =
        login
            .database()
            .or(login::user)
            .orElseThrow(() -> new CliFailure("Django has no default database. Use --dbname."));
    return Settings.of("ENGINE", "django.db.backends.postgresql")
        .with("NAME", name)
        .with("USER", login.user())
        .with("HOST", Syntax.hosts(to.servers()))
        .with("PORT", Syntax.ports(to.servers()))
        .with(Settings.of("DISABLE_SERVER_SIDE_CURSORS", 1).onlyIf(to.isPooled()))
        .with("OPTIONS", options);
  }

  private static Settings nodeTls(Login login) {
    if (login.sslmode().isPresent() && login.sslrootcert().isEmpty()) {
      throw new CliFailure(
          "node-postgres has no default file for the CA. Use --sslrootcert with the path of the"
              + " cluster's ca.crt on the application's host.");
    }
    // Otherwise it treats verify-ca as verify-full.
    return Settings.of("uselibpqcompat", true)
        .onlyIf(login.sslmode().equals(Optional.of("verify-ca")));
  }

  /** The value of {@code --for}, which picocli accepts beside the constant's name. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
