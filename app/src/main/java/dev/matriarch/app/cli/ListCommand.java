package dev.matriarch.app.cli;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.ConditionLines;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code list}: the members of the cluster. */
@Command(name = "list", description = "List the members of the cluster.")
public final class ListCommand extends ClusterCommand {

  @Mixin private final Watch watch = new Watch();
  @Mixin private final FormatOption format = new FormatOption();

  @Option(
      names = {"-e", "--extended"},
      description = "Show all columns.")
  private boolean extended;

  @Option(
      names = {"-t", "--timestamp"},
      description = "Print a timestamp before the table.")
  private boolean timestamp;

  @Option(
      names = "--site",
      paramLabel = "NAME",
      description = "List only the members of this site.")
  private Optional<String> site = Optional.empty();

  @Parameters(
      arity = "0..*",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    try (var agents = agents()) {
      watch.print(out(), timestamp, () -> text(agents));
    }
    return 0;
  }

  private String text(AgentClient agents) {
    var cluster = TargetCluster.cluster(agents, scopes);
    var shown = site.map(it -> onSite(cluster, it)).orElse(cluster);
    var table =
        switch (format.get()) {
          case PRETTY, TSV -> MemberListing.list(shown, extended, format.get());
          case JSON, YAML, YML ->
              dialect().isPatroni()
                  ? MemberListing.withOldLag(shown, extended, format.get())
                  : MemberListing.withFooter(shown, extended, format.get());
        };
    var text = new StringBuilder(table.render(format.get(), MemberListing.title(cluster)));
    if (format.get() == OutputFormat.PRETTY) {
      if (dialect().isPatroni()) {
        ConditionLines.of(cluster, dialect()).forEach(err()::println);
      }
      MemberListing.footer(cluster, dialect()).forEach(line -> text.append('\n').append(line));
    }
    return text.toString();
  }

  private static ClusterReport onSite(ClusterReport cluster, String site) {
    var sites =
        cluster.members().stream().flatMap(it -> it.site().stream()).distinct().sorted().toList();
    if (!sites.contains(site)) {
      throw new CliFailure(
          "no member is on site \"%s\". %s"
              .formatted(
                  site,
                  sites.isEmpty()
                      ? "Set site in the members' configuration files."
                      : "Sites: " + String.join(", ", sites) + "."));
    }
    return cluster.only(it -> it.site().equals(Optional.of(site)));
  }
}
