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
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code list}: the members of the cluster. */
@Command(
    name = "list",
    description = "List the members of the cluster.",
    mixinStandardHelpOptions = true)
public final class ListCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new Connection();
  @Mixin private final Watch watch = new Watch();

  @Option(
      names = {"-e", "--extended"},
      description = "Show all columns.")
  private boolean extended;

  @Option(
      names = {"-t", "--timestamp"},
      description = "Print a timestamp before the table.")
  private boolean timestamp;

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES}.")
  private OutputFormat format = OutputFormat.PRETTY;

  @Parameters(
      arity = "0..*",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    try (var agents = TargetCluster.agents(connection, spec)) {
      watch.print(spec.commandLine().getOut(), timestamp, () -> text(agents));
    }
    return 0;
  }

  private String text(AgentClient agents) {
    var cluster = TargetCluster.cluster(agents, scopes);
    var dialect = Dialect.of(spec);
    var table =
        dialect.isPatroni() && format != OutputFormat.PRETTY && format != OutputFormat.TSV
            ? MemberListing.withOldLag(cluster, extended, format)
            : MemberListing.list(cluster, extended, format);
    var text = new StringBuilder(table.render(format, MemberListing.title(cluster)));
    if (format == OutputFormat.PRETTY) {
      if (dialect.isPatroni()) {
        MemberListing.warnings(cluster).forEach(spec.commandLine().getErr()::println);
      }
      MemberListing.footer(cluster, dialect).forEach(line -> text.append('\n').append(line));
    }
    return text.toString();
  }
}
