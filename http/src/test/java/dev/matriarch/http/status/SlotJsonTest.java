package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SlotJsonTest {
  private final Views views =
      Views.leader().slots(ReplicationSlot.physical("old", Optional.of(Lsn.parse("0/4000148"))));

  @Test
  void aSlotIsReportedWithItsStateAndTheWalThatItRetains() {
    assertThat(Json.write(SlotJson.of(views.view())))
        .isEqualTo(
            """
            [{"name": "old", "type": "physical", "state": "not kept", "reason": "it is not listed in slots", \
            "active": false, "ready_on": [], "retained_bytes": {"db1": 16777216}}]\
            """);
    assertThat(Metrics.page(Views.IDENTITY, views.picture()))
        .contains(
            "slot=\"old\"} 16777216\n", "slot=\"old\",state=\"not kept\",type=\"physical\"} 1\n");
  }
}
