package dev.matriarch.protocol.lifecycle.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SlotRulesTest {
  @Test
  void aSlotThatFillsTheDiskIsNamed() {
    var primary = DrivenNode.undecided();
    var end = new Lsn(1L << 30);
    var slots = List.of(ReplicationSlot.physical("forgotten", Optional.of(Lsn.ZERO)));
    var role = new InstanceStatus.Primary(1, end, end);
    primary.see(
        new Observation.Seen.Up(
            new InstanceStatus(
                Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), slots),
            false));
    primary.take(
        new NodeInput.SpaceMeasured(primary.now, Optional.of(new WalSpace(3L << 30, 1 << 24))));
    assertThat(SlotRules.problem(primary.state)).isEmpty();
    primary.take(
        new NodeInput.SpaceMeasured(primary.now, Optional.of(new WalSpace(1L << 30, 1 << 24))));
    assertThat(SlotRules.problem(primary.state).orElseThrow()).contains("slot forgotten");
  }
}
