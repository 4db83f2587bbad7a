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
import dev.matriarch.protocol.slot.SlotScene;
import dev.matriarch.protocol.status.server.SlotReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
  void anUnlistedSlotIsKeptOnceItHasAdvancedAndIsNotCutFromTheReport() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    seeAmongMany(primary, SlotScene.logical(9, 700, false, false));
    assertThat(SlotRules.keptLogical(primary.state)).isEmpty();

    seeAmongMany(primary, SlotScene.logical(10, 700, false, false));
    assertThat(SlotRules.keptLogical(primary.state)).containsExactly("cdc");
    assertThat(SlotRules.report(primary.state).orElseThrow().find("cdc")).isPresent();
  }

  @Test
  void theListingAfterTheCheckpointShowsAUseThatNoObservationHasSeen() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    seeAmongMany(primary, SlotScene.logical(9, 700, false, false));
    primary.take(
        new NodeInput.SlotsListed(primary.now, List.of(SlotScene.logical(10, 700, false, false))));
    assertThat(SlotRules.keptLogical(primary.state)).containsExactly("cdc");
  }

  private static void seeAmongMany(DrivenNode primary, ReplicationSlot slot) {
    var end = new Lsn(1L << 30);
    var slots =
        Stream.concat(
                IntStream.range(0, SlotReport.SLOTS_MAX)
                    .mapToObj(it -> ReplicationSlot.physical("b" + it, Optional.of(end))),
                Stream.of(slot))
            .toList();
    var role = new InstanceStatus.Primary(3, end, end);
    primary.see(
        new Observation.Seen.Up(
            new InstanceStatus(
                Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), slots),
            false));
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
