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

  @Option(names = "--force", description = "Do not ask.")
  private boolean force;

  @Parameters(paramLabel = "MEMBER", description = "The member. Its agent must not run.")
  private String name = "";

  @Override
  public Integer call() {
    var out = spec.commandLine().getOut();
    try (var agents = TargetCluster.agents(connection, spec)) {
      var cluster = agents.cluster();
      if (name.equals(cluster.scope())) {
        throw new CliFailure(
            "%s is the whole cluster: `patronictl remove %s` removes its state"
                .formatted(name, name));
      }
      var leader =
          cluster.members().stream()
              .filter(Member::leads)
              .findFirst()
              .orElseThrow(() -> new CliFailure("nobody leads, so nobody can take a vote"));
      MemberListing.print(cluster, out);
      if (!force
          && !new Prompt(out)
              .confirm("Take the vote of %s, which will not return?".formatted(name))) {
        throw new CliFailure("Aborting, nothing was changed");
      }
      var reply = agents.post(Optional.of(leader.agent()), "/remove", Map.of("member", name));
      if (reply.status() != 200) {
        throw new CliFailure(reply.text());
      }
      out.println(
          "Success: %s. Remove it from the files of the others, too".formatted(reply.text()));
    }
    return 0;
  }
}
