package dev.matriarch.deploy.cli.sql;

import dev.matriarch.deploy.cli.client.ClusterCommand;
import dev.matriarch.deploy.cli.client.ClusterName;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.restart.ChosenMembers.Role;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code dsn}: where a PostgreSQL is, as {@code psql} takes it. */
@Command(
    name = "dsn",
    description = "Print the connection string (host and port) of the leader or another member.")
public final class DsnCommand extends ClusterCommand {

  @Mixin private final OneServer server = new OneServer();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var found =
          server.in(TargetCluster.cluster(agents, clusterName.scopes()), Role.LEADER).getFirst();
      out().println("host=%s port=%s".formatted(found.text("host"), found.text("port")));
    }
    return 0;
  }
}
