package dev.matriarch.http.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotSummary;
import dev.matriarch.protocol.status.NodeView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The body of {@code GET /slots}. */
final class SlotJson {
  private SlotJson() {}

  static List<Map<String, Object>> of(NodeView view) {
    return SlotOverview.of(view).slots().stream().map(SlotJson::row).toList();
  }

  private static Map<String, Object> row(SlotSummary slot) {
    var row = new LinkedHashMap<String, Object>();
    row.put("name", slot.name());
    row.put("type", slot.type());
    slot.definition()
        .ifPresent(it -> {
          row.put("database", it.database());
          row.put("plugin", it.plugin());
        });
    row.put("state", slot.state().text());
    if (!slot.reason().isEmpty()) {
      row.put("reason", slot.reason());
    }
    row.put("active", slot.active());
    row.put("ready_on", slot.readyOn().stream().map(NodeId::value).toList());
    var retained = new LinkedHashMap<String, Long>();
    slot.retainedBytes().forEach((member, bytes) -> retained.put(member.value(), bytes));
    row.put("retained_bytes", retained);
    return row;
  }
}
