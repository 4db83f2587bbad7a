package dev.matriarch.protocol.lifecycle.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlotRulesTest {
  @Test
  void theSlotOfAProposedStandbyIsAwaited() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    assertThat(StandbyProvisions.slotView(primary.state).awaited()).isEmpty();

    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.A, 1), new Incarnation(DrivenNode.B, 2)), 2);
    var ballot = ((LeaseView.Mine) primary.state.lease()).ballot();
    var turn = primary.turn();
    turn.sync =
        turn.sync.proposing(
            Optional.of(
                new SyncProgress.Proposal(ballot, true, Optional.of(set), Optional.empty())));

    assertThat(StandbyProvisions.slotView(turn.node()).awaited()).contains("b");
  }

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
