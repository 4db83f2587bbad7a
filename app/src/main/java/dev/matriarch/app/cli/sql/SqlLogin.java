package dev.matriarch.app.cli.sql;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.table.Table;
import dev.matriarch.postgres.connection.TcpLogin;
import dev.matriarch.postgres.connection.TlsOptions;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * The operator's login to PostgreSQL.
 *
 * @param password empty to use {@code ~/.pgpass}, or no password
 */
public record SqlLogin(String user, String database, Optional<String> password) {
  private static final Duration CONNECT = Duration.ofSeconds(5);

  /** Fills in defaults as {@code psql} does. The password is never a command line argument. */
  public static SqlLogin of(
      Optional<String> user,
      Optional<String> database,
      Optional<String> password,
      Map<String, String> environment) {
    var who =
        user.or(() -> in(environment, "PGUSER"))
            .orElseGet(() -> System.getProperty("user.name", "postgres"));
    return new SqlLogin(
        who,
        database.or(() -> in(environment, "PGDATABASE")).orElse(who),
        password.or(() -> in(environment, "PGPASSWORD")));
  }

  /** The options for {@code security.verify_servers}; libpq's variables can name other files. */
  public static TlsOptions verifying(Optional<String> ca, Map<String, String> environment) {
    var options = new TreeMap<>(Map.of("sslmode", "verify-full"));
    ca.ifPresent(it -> options.put("sslrootcert", it));
    for (var keyword : List.of("sslrootcert", "sslcert", "sslkey", "sslcrl", "sslcrldir")) {
      in(environment, "PG" + keyword.toUpperCase(Locale.ROOT))
          .ifPresent(it -> options.put(keyword, it));
    }
    return new TlsOptions(options);
  }

  private static Optional<String> in(Map<String, String> environment, String name) {
    return Optional.ofNullable(environment.get(name)).filter(it -> !it.isEmpty());
  }

  /**
   * Runs SQL on the first member that responds and has the role.
   *
   * @param role {@code primary}, {@code secondary} or {@code any}
   * @param tls empty for the defaults of the JDBC driver
   * @return the last result set; empty if no statement returned one
   * @throws CliFailure with PostgreSQL's error message
   */
  public Optional<Table> run(
      List<Member> members, String role, Optional<TlsOptions> tls, String sql) {
    try (var connection = connect(members, role, tls);
        var statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      var rows = Optional.<Table>empty();
      var hasRows = statement.execute(sql);
      while (hasRows || statement.getUpdateCount() >= 0) {
        if (hasRows) {
          rows = Optional.of(Rows.read(statement.getResultSet()));
        }
        hasRows = statement.getMoreResults();
      }
      return rows;
    } catch (SQLException failure) {
      throw new CliFailure(failure.getMessage() + hint(failure), failure);
    }
  }

  private Connection connect(List<Member> members, String role, Optional<TlsOptions> tls)
      throws SQLException {
    var servers = members.stream().map(it -> it.postgres().orElseThrow()).toList();
    var properties = new Properties();
    PGProperty.USER.set(properties, user);
    password.ifPresent(it -> PGProperty.PASSWORD.set(properties, it));
    PGProperty.TARGET_SERVER_TYPE.set(properties, role);
    PGProperty.CONNECT_TIMEOUT.set(properties, Math.toIntExact(CONNECT.toSeconds()));
    PGProperty.APPLICATION_NAME.set(properties, "matriarch query");
    if (tls.isPresent()) {
      return firstOf(servers, tls.get(), properties);
    }
    var hosts = servers.stream().map(Endpoint::format).collect(Collectors.joining(","));
    var name = URLEncoder.encode(database, StandardCharsets.UTF_8);
    var connection =
        new Driver().connect("jdbc:postgresql://%s/%s".formatted(hosts, name), properties);
    if (connection == null) {
      throw new SQLException("could not connect to " + hosts);
    }
    return connection;
  }

  private Connection firstOf(List<Endpoint> servers, TlsOptions tls, Properties properties)
      throws SQLException {
    try {
      return TcpLogin.open(servers.getFirst(), database, tls, properties);
    } catch (SQLException e) {
      if (servers.size() == 1) {
        throw e;
      }
      return firstOf(servers.subList(1, servers.size()), tls, properties);
    }
  }

  private String hint(SQLException failure) {
    var message = String.valueOf(failure.getMessage());
    if (message.startsWith("could not verify")) {
      return "\nName the cluster's ca.crt in PGSSLROOTCERT.";
    }
    return password.isEmpty() && message.contains("password")
        ? "\nUse --password to be prompted for the password, or put it in PGPASSWORD or ~/.pgpass."
        : "";
  }
}
