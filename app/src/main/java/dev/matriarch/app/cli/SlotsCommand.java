package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.cli.client.ClusterCommand;
import dev.matriarch.app.cli.client.ClusterName;
import dev.matriarch.app.cli.client.TargetCluster;
import dev.matriarch.app.cli.table.FormatOption;
import dev.matriarch.app.cli.table.Table;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code slots}: the replication slots of all members. */
@Command(
    name = "slots",
    description =
        "Show the replication slots, whether they would survive a failover, and the WAL that they"
            + " retain.")
public final class SlotsCommand extends ClusterCommand {
  private static final List<String> COLUMNS =
      List.of(
          "Slot", "Type", "Database", "Active", "State", "Retained MB", "Retained On", "Reason");

  @Mixin private final FormatOption format = new FormatOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      if (!clusterName.scopes().isEmpty()) {
        TargetCluster.cluster(agents, clusterName.scopes());
      }
      var rows = agents.slots().valueStream().map(SlotsCommand::row).toList();
      out().println(new Table(COLUMNS, rows).render(format.get(), ""));
    }
    return 0;
  }

  /** Of the members that have the slot, it shows the one on which it retains the most. */
  private static SequencedMap<String, JsonNode> row(JsonNode slot) {
    var row = new LinkedHashMap<String, JsonNode>();
    row.put("Slot", slot.path("name"));
    row.put("Type", slot.path("type"));
    slot.optional("database").ifPresent(it -> row.put("Database", it));
    row.put("Active", slot.path("active"));
    row.put("State", slot.path("state"));
    slot.path("retained_bytes")
        .propertyStream()
        .max(Comparator.comparingLong(it -> it.getValue().asLong()))
        .ifPresent(it -> {
          row.put("Retained MB", LongNode.valueOf(it.getValue().asLong() >> 20));
          row.put("Retained On", TextNode.valueOf(it.getKey()));
        });
    slot.optional("reason").ifPresent(it -> row.put("Reason", it));
    return row;
  }
}
