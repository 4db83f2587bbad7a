package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.dynamic.ManagedParameters;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.connection.UnixSocketFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * The configuration of a running PostgreSQL server.
 *
 * @param password the password used to log in; absent if none was given
 * @param parameters those set in configuration files, on the command line or in the environment
 * @param hba the lines of {@code pg_hba.conf}
 */
public record RunningServer(
    String superuser,
    Optional<String> password,
    String listenAddresses,
    int port,
    String clusterName,
    Path dataDir,
    Path configFile,
    Path binDir,
    SortedMap<String, String> parameters,
    List<String> hba,
    List<String> ident) {

  public static final List<Path> SOCKETS = List.of(Path.of("/var/run/postgresql"), Path.of("/tmp"));

  /** File locations, which are omitted from the generated configuration. */
  private static final Set<String> PLACES =
      Set.of("hba_file", "ident_file", "external_pid_file", "stats_temp_directory");

  /** Commands may differ between hosts, and often contain secrets. */
  public static final Set<String> COMMANDS =
      Set.of(
          "archive_command",
          "restore_command",
          "archive_cleanup_command",
          "recovery_end_command",
          "ssl_passphrase_command");

  /**
   * The file counts where a connection hides the server's value, as the driver does with TimeZone,
   * and for custom parameters. SHOW has the units, but misreports archive_command and the TCP
   * parameters.
   */
  private static final String PARAMETERS =
      """
      SELECT DISTINCT ON (name) name, %s FROM (
        SELECT lower(name) AS name, 0 AS rank, CASE WHEN vartype = 'string' OR name ~ '^tcp_'
            THEN reset_val ELSE current_setting(name) END AS value
          FROM pg_settings
          WHERE source IN ('configuration file', 'command line')
              AND (name, setting) <> ('shared_preload_libraries', '')
            OR source = 'environment variable' AND name <> 'max_stack_depth'
        UNION ALL
        SELECT lower(name), 1, setting FROM pg_file_settings
          WHERE applied AND NOT starts_with(name, 'matriarch.')
            AND lower(name) NOT IN (SELECT lower(name) FROM pg_settings WHERE source = 'default'
                                      AND context <> 'postmaster')) found
      ORDER BY name, rank
      """
          .formatted(ServerText.asHex("value"));

  private static final String INVALID_PASSWORD = "28P01";
  private static final String NO_CONNECTION = "08004";

  /**
   * Queries the server as a superuser.
   *
   * @param secret prompts for the password if the server requires one and the DSN has none
   * @throws CliFailure with PostgreSQL's error message
   */
  static RunningServer ask(Dsn dsn, Supplier<String> secret) {
    var user = dsn.word("user").orElseGet(() -> System.getProperty("user.name", "postgres"));
    var password = dsn.word("password");
    try {
      try {
        return ask(dsn, user, password);
      } catch (SQLException e) {
        var state = Optional.ofNullable(e.getSQLState()).orElse("");
        if (password.isPresent() || !List.of(INVALID_PASSWORD, NO_CONNECTION).contains(state)) {
          throw e;
        }
        return ask(dsn, user, Optional.of(secret.get()));
      }
    } catch (SQLException e) {
      throw new CliFailure(
          "could not query PostgreSQL: %s. Specify the server with --dsn 'host=… port=… user=postgres'."
              .formatted(e.getMessage()));
    }
  }

  private static RunningServer ask(Dsn dsn, String user, Optional<String> password)
      throws SQLException {
    try (var connection = connect(dsn, user, password)) {
      return read(
          query -> {
            try {
              return Sql.value(connection, query).orElse("");
            } catch (SQLException e) {
              throw new CliFailure("could not query PostgreSQL: " + e.getMessage());
            }
          },
          user,
          password);
    }
  }

  public static RunningServer read(ServerQueries server, String user, Optional<String> password) {
    var parameters = new TreeMap<String, String>();
    server
        .rows(PARAMETERS)
        .forEach(it ->
            parameters.put(
                it.getFirst(),
                ServerText.require(
                    ServerText.bytes(it.getLast()), "the value of " + it.getFirst())));
    parameters.keySet().removeAll(PLACES);
    var rules = new RuleFiles(server, server.major());
    return new RunningServer(
        user,
        password,
        server.setting("listen_addresses"),
        Integer.parseInt(server.setting("port")),
        server.setting("cluster_name"),
        Path.of(server.setting("data_directory")),
        Path.of(server.setting("config_file")),
        Path.of(server.value("SELECT setting FROM pg_config() WHERE name = 'BINDIR'")),
        ManagedParameters.kept("", parameters, _ -> {}),
        rules.hba(),
        rules.ident());
  }

  private static Connection connect(Dsn dsn, String user, Optional<String> password)
      throws SQLException {
    var properties = new Properties();
    PGProperty.USER.set(properties, user);
    password.ifPresent(it -> PGProperty.PASSWORD.set(properties, it));
    PGProperty.APPLICATION_NAME.set(properties, "matriarch generate-config");
    PGProperty.CONNECT_TIMEOUT.set(properties, 10);
    dsn.word("sslmode").ifPresent(it -> PGProperty.SSL_MODE.set(properties, it));
    var port = dsn.word("port").orElse("5432");
    var host = dsn.word("host").or(() -> socketDirectory(port)).orElse("localhost");
    if (host.startsWith("/")) {
      PGProperty.SOCKET_FACTORY.set(properties, UnixSocketFactory.class.getName());
      PGProperty.SOCKET_FACTORY_ARG.set(
          properties, Path.of(host).resolve(".s.PGSQL." + port).toString());
      PGProperty.SSL_MODE.set(properties, "disable");
    }
    var address = host.startsWith("/") ? "localhost" : host.contains(":") ? "[" + host + "]" : host;
    var url =
        "jdbc:postgresql://%s:%s/%s"
            .formatted(address, port, dsn.word("dbname").orElse("postgres"));
    return Optional.ofNullable(new Driver().connect(url, properties))
        .orElseThrow(() -> new SQLException("could not connect to " + host));
  }

  private static Optional<String> socketDirectory(String port) {
    return SOCKETS.stream()
        .filter(it -> Files.exists(it.resolve(".s.PGSQL." + port)))
        .map(Path::toString)
        .findFirst();
  }
}
