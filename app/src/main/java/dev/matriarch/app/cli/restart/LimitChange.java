package dev.matriarch.app.cli.restart;

import dev.matriarch.app.cli.client.ClusterReport.Member;
import dev.matriarch.postgres.process.ControlData;
import java.util.ArrayList;
import java.util.List;

/**
 * What a pending restart does to the limits that a standby must not have below its primary, such as
 * {@code max_connections}.
 */
record LimitChange(List<String> lowered, List<String> raised) {
  static LimitChange of(Member member) {
    var lowered = new ArrayList<String>();
    var raised = new ArrayList<String>();
    for (var pending : member.json().path("pending_restart_reason").properties()) {
      if (ControlData.isLimit(pending.getKey())) {
        var values = pending.getValue();
        var isLower = values.path("new_value").asInt() < values.path("old_value").asInt();
        (isLower ? lowered : raised).add(pending.getKey());
      }
    }
    return new LimitChange(lowered, raised);
  }
}
