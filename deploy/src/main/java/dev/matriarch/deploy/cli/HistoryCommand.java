package dev.matriarch.deploy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.table.FailoverColumns;
import dev.matriarch.deploy.cli.table.OutputFormat;
import dev.matriarch.deploy.cli.table.Table;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code history}: the fail-overs and switchovers of the past. */
@Command(
    name = "history",
    description = "Show the history of failovers and switchovers.",
    mixinStandardHelpOptions = true)
public final class HistoryCommand implements Callable<Integer> {
  private static final List<String> COLUMNS =
      List.of("TL", "LSN", "Reason", "Timestamp", "New Leader");

  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new Connection();

  @Option(
      names = {"-e", "--extended"},
      description =
          "Also show the kind of each failover, the time until writes were accepted and the"
              + " duration of each phase (in milliseconds), and how the loss of the leader was"
              + " detected.")
  private boolean extended;

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES}.")
  private OutputFormat format = OutputFormat.PRETTY;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() {
    try (var agents = TargetCluster.agents(connection, spec)) {
      if (!scopes.isEmpty()) {
        TargetCluster.cluster(agents, scopes);
      }
      var rows = rows(agents.history());
      var shown = extended ? FailoverColumns.beside(rows, agents.failovers()) : rows;
      if (Dialect.of(spec).isPatroni()) {
        shown = shown.withEveryCell(it -> it.orElse(TextNode.valueOf("")));
      }
      if (format == OutputFormat.PRETTY) {
        shown = FailoverColumns.forPeople(shown);
      }
      spec.commandLine().getOut().println(shown.render(format, ""));
    }
    return 0;
  }

  /** Rows of old clusters have three or four values. */
  static Table rows(JsonNode history) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var entry : history) {
      var row = new LinkedHashMap<String, JsonNode>();
      for (var column = 0; column < Math.min(COLUMNS.size(), entry.size()); column++) {
        if (!entry.get(column).isNull()) {
          row.put(COLUMNS.get(column), entry.get(column));
        }
      }
      rows.add(row);
    }
    return new Table(COLUMNS, rows);
  }
}
