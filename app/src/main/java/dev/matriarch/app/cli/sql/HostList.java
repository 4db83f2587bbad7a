package dev.matriarch.app.cli.sql;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.restart.ChosenMembers.Role;
import dev.matriarch.protocol.model.Endpoint;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A multi-host connection string: the driver finds a server with the role, and timeouts skip a dead
 * host.
 *
 * @param isPooled the servers are PgBouncers, which before 1.21 keep no named prepared statements
 */
record HostList(
    List<Endpoint> servers,
    Role role,
    Optional<String> database,
    boolean verifies,
    boolean isPooled) {
  /** Keepalives cover a session that waits for an answer, tcp_user_timeout one that sends. */
  private static final String LIBPQ_TIMEOUTS =
      "connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3"
          + " tcp_user_timeout=5000";

  private static final String JDBC_TIMEOUTS =
      "connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true";

  String libpq() {
    return "host=%s port=%s %s%s%s"
        .formatted(
            joined(Endpoint::host),
            joined(it -> Integer.toString(it.port())),
            database.map(it -> "dbname=%s ".formatted(quoted(it))).orElse(""),
            byRole("target_session_attrs=read-write ", "target_session_attrs=standby "),
            (verifies ? "sslmode=verify-full " : "") + LIBPQ_TIMEOUTS);
  }

  String jdbc() {
    return "jdbc:postgresql://%s/%s?%s%s"
        .formatted(
            joined(Endpoint::format),
            URLEncoder.encode(database.orElse(""), StandardCharsets.UTF_8),
            byRole(
                "targetServerType=primary&", "targetServerType=secondary&loadBalanceHosts=true&"),
            (verifies ? "sslmode=verify-full&" : "")
                + JDBC_TIMEOUTS
                + (isPooled ? "&prepareThreshold=0" : ""));
  }

  private String byRole(String primary, String replica) {
    return switch (role) {
      case LEADER, PRIMARY -> primary;
      case REPLICA, STANDBY -> replica;
      case ANY -> "";
      case STANDBY_LEADER ->
          throw new CliFailure(
              "a driver cannot tell a standby leader from a replica. Use --role any.");
    };
  }

  private String joined(Function<Endpoint, String> part) {
    return servers.stream().map(part).collect(Collectors.joining(","));
  }

  static String quoted(String value) {
    return value.matches("[\\w./-]+") ? value : "'" + value.replaceAll("['\\\\]", "\\\\$0") + "'";
  }
}
