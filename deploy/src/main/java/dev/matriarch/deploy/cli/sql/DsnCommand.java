package dev.matriarch.deploy.cli.sql;

import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.restart.ChosenMembers.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code dsn}: where a PostgreSQL is, as {@code psql} takes it. */
@Command(
    name = "dsn",
    description = "Print the connection string (host and port) of the leader or another member.",
    mixinStandardHelpOptions = true)
public final class DsnCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new Connection();
  @Mixin private final OneServer server = new OneServer();

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() {
    try (var agents = TargetCluster.agents(connection, spec)) {
      var found = server.in(TargetCluster.cluster(agents, scopes), Role.LEADER).getFirst();
      spec.commandLine()
          .getOut()
          .println("host=%s port=%s".formatted(found.text("host"), found.text("port")));
    }
    return 0;
  }
}
