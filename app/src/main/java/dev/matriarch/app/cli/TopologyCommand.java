package dev.matriarch.app.cli;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.app.table.OutputFormat;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code topology}: who replicates from whom. */
@Command(name = "topology", description = "Show the replication topology.")
public final class TopologyCommand extends ClusterCommand {

  @Mixin private final Watch watch = new Watch();

  @Parameters(
      arity = "0..*",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    try (var agents = agents()) {
      watch.print(out(), false, () -> text(agents));
    }
    return 0;
  }

  private String text(AgentClient agents) {
    var cluster = TargetCluster.cluster(agents, scopes);
    var lines = new ArrayList<String>();
    lines.add(
        MemberListing.topology(cluster).render(OutputFormat.PRETTY, MemberListing.title(cluster)));
    lines.addAll(MemberListing.footer(cluster, dialect()));
    return String.join("\n", lines);
  }
}
