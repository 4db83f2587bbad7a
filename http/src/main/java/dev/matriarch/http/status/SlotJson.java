package dev.matriarch.http.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.response.SlotRow;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotSummary;
import dev.matriarch.protocol.status.NodeView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/** The body of {@code GET /slots}. */
final class SlotJson {
  private SlotJson() {}

  static List<SlotRow> of(NodeView view) {
    return SlotOverview.of(view).slots().stream().map(SlotJson::row).toList();
  }

  private static SlotRow row(SlotSummary slot) {
    var retained = new LinkedHashMap<String, Long>();
    slot.retainedBytes().forEach((member, bytes) -> retained.put(member.value(), bytes));
    return new SlotRow(
        slot.name(),
        slot.type(),
        slot.definition().map(it -> it.database()),
        slot.definition().map(it -> it.plugin()),
        slot.state().text(),
        Optional.of(slot.reason()).filter(it -> !it.isEmpty()),
        slot.active(),
        slot.readyOn().stream().map(NodeId::value).toList(),
        retained);
  }
}
