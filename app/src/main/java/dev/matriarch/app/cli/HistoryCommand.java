package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.FailoverColumns;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.app.table.Table;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code history}: the fail-overs and switchovers of the past. */
@Command(name = "history", description = "Show the history of failovers and switchovers.")
public final class HistoryCommand extends ClusterCommand {
  private static final List<String> COLUMNS =
      List.of("TL", "LSN", "Reason", "Timestamp", "New Leader");

  @Mixin private final FormatOption format = new FormatOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = {"-e", "--extended"},
      description =
          "Also show the kind and the old leader of each failover, the time until writes were"
              + " accepted and the duration of each phase, and how the loss of the leader was"
              + " detected.")
  private boolean extended;

  @Override
  public Integer call() {
    try (var agents = agents()) {
      if (!clusterName.scopes().isEmpty()) {
        TargetCluster.cluster(agents, clusterName.scopes());
      }
      var rows = rows(agents.history());
      var shown = extended ? FailoverColumns.addTo(rows, agents.failovers()) : rows;
      if (dialect().isPatroni()) {
        shown = shown.withEveryCell(it -> it.orElse(TextNode.valueOf("")));
      }
      if (format.get() == OutputFormat.PRETTY) {
        shown = FailoverColumns.forPeople(shown);
      }
      out().println(shown.render(format.get(), ""));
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
