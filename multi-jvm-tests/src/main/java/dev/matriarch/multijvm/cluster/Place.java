package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Sockets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A node's address and ports.
 *
 * @param namespace its network namespace; empty for that of the test process
 */
public record Place(
    String host, int agentPort, int restPort, int postgresPort, Optional<String> namespace) {
  public String agent() {
    return address(agentPort);
  }

  public String rest() {
    return address(restPort);
  }

  public String postgres() {
    return address(postgresPort);
  }

  private String address(int port) {
    return (isIpv6() ? "[" + host + "]" : host) + ":" + port;
  }

  boolean isIpv6() {
    return host.contains(":");
  }

  /** The network of its cluster, in CIDR notation. */
  String subnet() {
    return host.replaceFirst("[0-9]+$", isIpv6() ? "/64" : "0/24");
  }

  /** Where it listens: in a namespace of its own on all addresses, as in the example. */
  Place listening() {
    var all = isIpv6() ? "::" : "0.0.0.0";
    return namespace.isEmpty()
        ? this
        : new Place(all, agentPort, restPort, postgresPort, namespace);
  }

  /** A factory for sockets on the node's own host, which work even during a partition. */
  public Sockets sockets() {
    return new Sockets(namespace.orElse(""));
  }

  /**
   * Connects to PostgreSQL as superuser with short timeouts. Rejected writes are not logged by the
   * server.
   *
   * @param from the client's network namespace; empty for that of the test process
   */
  public Connection connect(Optional<String> from) throws SQLException {
    return connectAs("postgres", from);
  }

  Connection connectAs(String role, Optional<String> from) throws SQLException {
    return connect(from, "ApplicationName=trial&options=-c%20log_min_messages=fatal&user=" + role);
  }

  /** As {@link #connect(Optional)}, with the user and other parameters of a JDBC URL. */
  public Connection connect(Optional<String> from, String parameters) throws SQLException {
    var inside =
        from.map(it ->
                "&socketFactory=%s&socketFactoryArg=%s".formatted(Sockets.class.getName(), it))
            .orElse("");
    return DriverManager.getConnection(
        "jdbc:postgresql://%s/postgres?password=%s&connectTimeout=1&socketTimeout=3&%s%s"
            .formatted(postgres(), NodeFile.PASSWORD, parameters, inside));
  }
}
