package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.Table;
import dev.matriarch.protocol.response.SlotRow;
import dev.matriarch.replacement.ResponseJson;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
      var rows = agents.slots().stream().map(SlotsCommand::row).toList();
      out().println(new Table(COLUMNS, rows).render(format.get(), ""));
    }
    return 0;
  }

  /** Of the members that have the slot, it shows the one on which it retains the most. */
  private static SequencedMap<String, JsonNode> row(SlotRow slot) {
    var row = new LinkedHashMap<String, JsonNode>();
    row.put("Slot", TextNode.valueOf(slot.name()));
    row.put("Type", TextNode.valueOf(slot.type()));
    slot.database().ifPresent(it -> row.put("Database", TextNode.valueOf(it)));
    row.put("Active", ResponseJson.tree(slot.active()));
    row.put("State", TextNode.valueOf(slot.state()));
    slot.retainedBytes().entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .ifPresent(it -> {
          row.put("Retained MB", LongNode.valueOf(it.getValue() >> 20));
          row.put("Retained On", TextNode.valueOf(it.getKey()));
        });
    slot.reason().ifPresent(it -> row.put("Reason", TextNode.valueOf(it)));
    return row;
  }
}
