package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FailoverJsonTest {
  private static HistoryEntry entry(int timeline, boolean wasPrimary, String reason) {
    var at = Optional.of("2026-03-01T10:00:00Z").filter(_ -> wasPrimary);
    return new HistoryEntry(timeline, timeline, Lsn.ZERO, new NodeId("db1"), at, reason);
  }

  @Test
  void electionsBeforeTheFirstPrimaryAreNoFailovers() {
    var history =
        List.of(
            entry(1, false, HistoryEntry.BOOTSTRAP),
            entry(2, true, "the leader is lost"),
            entry(3, false, "the leader is lost"),
            entry(4, true, "the leader is lost"));

    assertThat(FailoverJson.of(Views.leader().history(history).view()))
        .extracting(it -> it.get("timeline"))
        .containsExactly(3, 4);
  }
}
