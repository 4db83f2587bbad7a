package dev.matriarch.deploy.cli;

import dev.matriarch.deploy.cli.client.CliFailure;
import dev.matriarch.deploy.cli.client.ClusterReport.Member;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.Prompt;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.table.MemberListing;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code remove}: a member that is gone for good loses its vote. */
@Command(
    name = "remove",
    description = "Remove a member from the cluster permanently.",
    mixinStandardHelpOptions = true)
public final class RemoveCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  @Parameters(
      paramLabel = "MEMBER",
      description = "The member to remove. Its agent must be stopped.")
  private String name = "";

  @Override
  public Integer call() {
    var out = spec.commandLine().getOut();
    try (var agents = TargetCluster.agents(connection, spec)) {
      var cluster = agents.cluster();
      if (name.equals(cluster.scope())) {
        throw new CliFailure(
            ("%s is the cluster name, not a member. To remove the state of the cluster, run"
                    + " `patronictl remove %s`.")
                .formatted(name, name));
      }
      var leader =
          cluster.members().stream()
              .filter(Member::leads)
              .findFirst()
              .orElseThrow(
                  () -> new CliFailure("could not remove the member: the cluster has no leader"));
      MemberListing.print(cluster, out);
      if (!force
          && !new Prompt(out)
              .confirm("Are you sure you want to remove member %s permanently?".formatted(name))) {
        throw new CliFailure("Aborting, nothing was changed");
      }
      var reply = agents.post(Optional.of(leader.agent()), "/remove", Map.of("member", name));
      if (reply.status() != 200) {
        throw new CliFailure(reply.text());
      }
      out.println(
          "Success: %s. Also remove it from cluster.members on the other members."
              .formatted(reply.text()));
    }
    return 0;
  }
}
