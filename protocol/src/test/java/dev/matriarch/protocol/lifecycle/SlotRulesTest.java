package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.SlotReport;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlotRulesTest {
  @Test
  void theHeadStartBeginsWhenTheOtherMembersCanSuspectTheLeader() {
    assertThat(headStartAfter(Duration.ofMillis(600))).isEqualTo(Duration.ofMillis(3_400));
  }

  @Test
  void theHeadStartBeginsAtOnceAfterTheSuspicionTimeout() {
    assertThat(headStartAfter(Duration.ofSeconds(3))).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void aHolderIsRememberedWhileItReportsNoSlots() {
    var node = DrivenNode.undecided();
    node.lease(new LeaseView.Theirs(DrivenNode.B, Samples.record(Samples.TIMELINE)));
    node.see(Samples.standby());
    var copy = new SlotReport(List.of(), Set.of("cdc"));
    assertThat(holdersAfter(node, Optional.of(copy))).containsExactly(DrivenNode.C);
    assertThat(holdersAfter(node, Optional.empty())).containsExactly(DrivenNode.C);
    assertThat(holdersAfter(node, Optional.of(new SlotReport(List.of(), Set.of())))).isEmpty();
  }

  private static Set<NodeId> holdersAfter(DrivenNode node, Optional<SlotReport> report) {
    node.members(StatusBuilder.standby(DrivenNode.C, 8).slots(report).build());
    if (node.state.work().busy().isPresent()) {
      node.end();
    }
    node.see(Samples.standby());
    node.decide();
    return node.state.slots().holders();
  }

  /** How long a standby in synchronous mode yields if it loses its leader after this silence. */
  private static Duration headStartAfter(Duration silence) {
    var node = new DrivenNode();
    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.B, 1), new Incarnation(DrivenNode.C, 1)), 2);
    var record =
        Samples.record(Samples.TIMELINE)
            .withVoters(VoterSet.withUnknownStores(node.present), Optional.empty())
            .withSync(Optional.of(set));
    var view =
        new ElectionView(
            new LeaseView.Vacant(Optional.of(record)),
            ElectionOrders.NONE,
            Optional.of(1L),
            Set.of(),
            true,
            false,
            Optional.empty(),
            Optional.of(node.now.minus(silence)),
            Optional.empty(),
            false,
            Optional.empty(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            0);
    node.take(new NodeInput.Leadership(node.now, view));
    return node.state.slots().yieldsUntil().orElseThrow().minus(node.now);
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
