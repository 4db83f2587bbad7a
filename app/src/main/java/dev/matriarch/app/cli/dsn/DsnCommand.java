package dev.matriarch.app.cli.dsn;

import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.app.cli.dsn.Destination.Choice;
import dev.matriarch.app.cli.restart.ChosenMembers.Role;
import dev.matriarch.app.cli.sql.ClusterCa;
import dev.matriarch.app.cli.sql.OneServer;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code dsn}: the address of one server, or the connection string for an application's driver. */
@Command(
    name = "dsn",
    description =
        "Print the connection string for an application's driver, or the address of the leader or"
            + " another member.")
public final class DsnCommand extends ClusterCommand {
  private static final String CA_BESIDE_HAPROXY = "/etc/haproxy/ca.crt";

  @Mixin private final OneServer server = new OneServer();
  @Mixin private final ClusterName clusterName = new ClusterName();
  @Mixin private final StringOptions options = new StringOptions();

  /** Printed after the string, and not at all if that is refused. */
  private final List<String> notes = new ArrayList<>();

  @Override
  public Integer call() {
    checkOptions();
    try (var agents = agents()) {
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      out()
          .println(
              options
                  .driver
                  .map(it -> connectionString(it, cluster, agents))
                  .orElseGet(() -> oneServer(cluster)));
    }
    notes.forEach(err()::println);
    return 0;
  }

  private void checkOptions() {
    options.check();
    if (options.driver.isPresent() && server.namesMember()) {
      throw new CliFailure("--for and --member cannot be used together");
    }
    if (options.route.isPresent() && !options.listsHosts() && server.namesRole()) {
      throw new CliFailure(
          "--role applies only to --route host-list. --route read leads to the standbys.");
    }
    if (options.pgbouncer.isPresent() && choice() != Choice.PRIMARY) {
      throw new CliFailure("every PgBouncer routes to the primary. Omit --role or --pgbouncer.");
    }
  }

  private Choice choice() {
    return switch (server.role(Role.LEADER)) {
      case LEADER, PRIMARY -> Choice.PRIMARY;
      case REPLICA, STANDBY -> Choice.STANDBY;
      case ANY -> Choice.ANY;
      case STANDBY_LEADER ->
          throw new CliFailure(
              "a driver cannot tell a standby leader from a replica. Use --role any.");
    };
  }

  private String oneServer(ClusterReport cluster) {
    var found = server.in(cluster, Role.LEADER).getFirst().postgres().orElseThrow();
    var login =
        new Login(
            Optional.empty(),
            Optional.empty(),
            Optional.of("verify-full"),
            ClusterCa.of(connection, spec));
    return Syntax.conninfo(
        Syntax.keywords(List.of(found), login)
            .with(login.tls().onlyIf(cluster.verifiesServers() && !dialect().isPatroni())));
  }

  private String connectionString(Driver driver, ClusterReport cluster, AgentClient agents) {
    var routes = new Routes(cluster, agents.config().orElse(MissingNode.getInstance()));
    if (options.listsHosts()) {
      checkHostList(driver, routes);
    }
    var destination = routes.of(options.route.orElseThrow(), options, choice());
    var login = login(destination, cluster);
    Hints.of(driver, destination, routes.recommended(choice())).forEach(this::hint);
    return driver.connectionString(destination, login);
  }

  private void checkHostList(Driver driver, Routes routes) {
    var obstacle = driver.hostListObstacle();
    if (obstacle.isPresent()) {
      throw new CliFailure(
          "%s cannot use a host list: %s. Use one address instead: matriarch dsn --for %s --route %s"
              .formatted(driver, obstacle.get(), driver, routes.recommended(choice())));
    }
    // An unreachable member with an api_url but no host is known to be a witness.
    routes.cluster().members().stream()
        .filter(it -> it.isUnreachable() && it.apiUrl().isEmpty())
        .forEach(it ->
            notes.add(
                "warning: %s is unreachable and its address is unknown. Add it to the list unless it is a witness."
                    .formatted(it.name())));
    if (choice() == Choice.PRIMARY && routes.isStandbyCluster()) {
      notes.add(
          "warning: a standby cluster has no primary until it is promoted. To read from it, use"
              + " --role any.");
    }
  }

  private Login login(Destination to, ClusterReport cluster) {
    var verification = Verification.of(to, cluster);
    var clusterCa = ClusterCa.of(connection, spec);
    if (!cluster.verifiesServers()
        && options.sslrootcert.isEmpty()
        && clusterCa.filter(verification::isPossibleWith).isEmpty()) {
      return new Login(options.database, options.user, Optional.empty(), Optional.empty());
    }
    var ca =
        to.isHaproxy()
            ? Optional.of(options.sslrootcert.orElse(CA_BESIDE_HAPROXY))
            : options.sslrootcert;
    if (ca.isEmpty()) {
      hint(
          "copy %s to each client as ~/.postgresql/root.crt, or name the copy with --sslrootcert."
              .formatted(clusterCa.orElse("the cluster's ca.crt")));
    }
    var isNamed = verification.isNamedByServers();
    if (!isNamed) {
      hint(
          "the servers' certificates do not name %s, so the string has verify-ca, which accepts any certificate of the CA. Use it only with a CA that serves this cluster alone."
              .formatted(Syntax.hosts(to.servers())));
    }
    return new Login(
        options.database, options.user, Optional.of(isNamed ? "verify-full" : "verify-ca"), ca);
  }

  private void hint(String text) {
    notes.add("hint: " + text);
  }
}
