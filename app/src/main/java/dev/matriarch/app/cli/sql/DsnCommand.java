package dev.matriarch.app.cli.sql;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterCommand;
import dev.matriarch.app.cli.client.ClusterName;
import dev.matriarch.app.cli.client.TargetCluster;
import dev.matriarch.app.cli.restart.ChosenMembers.Role;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code dsn}: the address of one server, or a list of all for an application's driver. */
@Command(
    name = "dsn",
    description =
        "Print the connection string of the leader or another member, or a host list for"
            + " applications.")
public final class DsnCommand extends ClusterCommand {
  private static final String SOCKET_TIMEOUT =
      "hint: append &socketTimeout=SECONDS, longer than your slowest statement. Without it, a"
          + " session on a dead host waits for the operating system's TCP timeouts, 15 minutes or"
          + " more.";

  private static final String NAMED_STATEMENTS =
      "hint: with PgBouncer before 1.21, turn off the driver's named prepared statements, or they"
          + " fail: prepare_threshold=None in psycopg 3, PDO::ATTR_EMULATE_PREPARES in PHP.";

  private enum Driver {
    LIBPQ,
    JDBC
  }

  @Mixin private final OneServer server = new OneServer();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = "--for",
      paramLabel = "DRIVER",
      description = "List all members, with settings that follow a failover: libpq or jdbc.")
  private Optional<Driver> driver = Optional.empty();

  @Option(
      names = "--pgbouncer",
      paramLabel = "PORT",
      description = "With --for: list the PgBouncers on this port of the members' hosts.")
  private Optional<Integer> pgbouncer = Optional.empty();

  @Option(
      names = "--dbname",
      paramLabel = "NAME",
      description = "With --for: the database (default: the user's name).")
  private Optional<String> database = Optional.empty();

  @Override
  public Integer call() {
    checkOptions();
    try (var agents = agents()) {
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      out().println(driver.map(it -> hostList(cluster, it)).orElseGet(() -> oneServer(cluster)));
    }
    if (driver.equals(Optional.of(Driver.JDBC))) {
      err().println(SOCKET_TIMEOUT);
    } else if (pgbouncer.isPresent()) {
      err().println(NAMED_STATEMENTS);
    }
    return 0;
  }

  private void checkOptions() {
    if (driver.isEmpty() && (pgbouncer.isPresent() || database.isPresent())) {
      throw new CliFailure("--pgbouncer and --dbname require --for libpq or --for jdbc");
    }
    if (driver.isPresent() && server.namesMember()) {
      throw new CliFailure("--for and --member cannot be used together");
    }
    if (pgbouncer.filter(it -> it < 1 || it > 65_535).isPresent()) {
      throw new CliFailure("--pgbouncer must be a port from 1 to 65535");
    }
    if (pgbouncer.isPresent() && !asksForPrimary()) {
      throw new CliFailure("every PgBouncer routes to the primary. Omit --role or --pgbouncer.");
    }
  }

  private boolean asksForPrimary() {
    return List.of(Role.LEADER, Role.PRIMARY).contains(server.role(Role.LEADER));
  }

  private String oneServer(ClusterReport cluster) {
    var found = server.in(cluster, Role.LEADER).getFirst();
    var address =
        "host=%s port=%s".formatted(found.host().orElseThrow(), found.port().orElseThrow());
    return cluster.verifiesServers() && !dialect().isPatroni()
        ? address
            + " sslmode=verify-full"
            + ClusterCa.of(connection, spec)
                .map(it -> " sslrootcert=" + HostList.quoted(it))
                .orElse("")
        : address;
  }

  /** Roles change, so the list has every member, whichever role is asked for. */
  private String hostList(ClusterReport cluster, Driver syntax) {
    var servers =
        cluster.members().stream()
            .filter(it -> it.postgres().isPresent())
            .map(this::address)
            .distinct()
            .toList();
    if (servers.isEmpty()) {
      throw new CliFailure(
          "no member of cluster %s has a known PostgreSQL address".formatted(cluster.scope()));
    }
    var role = pgbouncer.isPresent() ? Role.ANY : server.role(Role.LEADER);
    var list =
        new HostList(servers, role, database, cluster.verifiesServers(), pgbouncer.isPresent());
    warn(cluster);
    return switch (syntax) {
      case LIBPQ -> list.libpq();
      case JDBC -> list.jdbc();
    };
  }

  private Endpoint address(Member member) {
    return new Endpoint(member.host().orElseThrow(), pgbouncer.or(member::port).orElseThrow());
  }

  private void warn(ClusterReport cluster) {
    if (cluster.verifiesServers()) {
      err()
          .printf(
              "hint: copy %s to each client as ~/.postgresql/root.crt, or name the copy with"
                  + " sslrootcert.%n",
              ClusterCa.of(connection, spec).orElse("the cluster's ca.crt"));
    }
    // An unreachable member with an api_url but no host is known to be a witness.
    cluster.members().stream()
        .filter(it -> it.isUnreachable() && it.apiUrl().isEmpty())
        .forEach(it ->
            err()
                .printf(
                    "warning: %s is unreachable and its address is unknown. Add it to the list"
                        + " unless it is a witness.%n",
                    it.name()));
    if (asksForPrimary() && cluster.members().stream().anyMatch(it -> it.isStandbyLeader())) {
      err()
          .println(
              "warning: a standby cluster has no primary until it is promoted. To read from it, use"
                  + " --role any.");
    }
  }
}
