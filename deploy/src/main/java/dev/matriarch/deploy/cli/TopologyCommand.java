package dev.matriarch.deploy.cli;

import dev.matriarch.deploy.cli.client.AgentClient;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.table.MemberListing;
import dev.matriarch.deploy.cli.table.OutputFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code topology}: who replicates from whom. */
@Command(
    name = "topology",
    description = "Show the replication topology.",
    mixinStandardHelpOptions = true)
public final class TopologyCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new Connection();
  @Mixin private final Watch watch = new Watch();

  @Parameters(
      arity = "0..*",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    try (var agents = TargetCluster.agents(connection, spec)) {
      watch.print(spec.commandLine().getOut(), false, () -> text(agents));
    }
    return 0;
  }

  private String text(AgentClient agents) {
    var cluster = TargetCluster.cluster(agents, scopes);
    var lines = new ArrayList<String>();
    lines.add(
        MemberListing.topology(cluster).render(OutputFormat.PRETTY, MemberListing.title(cluster)));
    lines.addAll(MemberListing.footer(cluster, Dialect.of(spec)));
    return String.join("\n", lines);
  }
}
