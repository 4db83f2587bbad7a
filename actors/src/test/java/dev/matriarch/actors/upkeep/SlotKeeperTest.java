package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.slot.SlotView;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlotKeeperTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final NodeId OLD = new NodeId("c");
  private static final Duration NOW = Duration.ofHours(1);

  private final DrivenNode node = TestSystem.node(ME, Set.of(ME, OTHER), Map.of());

  private static Seen standbyWithSlot() {
    var at = Optional.of(new Lsn(1));
    var role =
        new InstanceStatus.Standby(
            1,
            at,
            at,
            Optional.empty(),
            false,
            InstanceStatus.UpstreamSetting.of(""),
            Optional.empty());
    var slot = ReplicationSlot.physical("b", at);
    var status =
        new InstanceStatus(
            Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), List.of(slot));
    return new Seen.Up(status, false);
  }

  /** The others already stream from the successor, and would otherwise return to the old leader. */
  @Test
  void aSuccessorKeepsTheSlotsOfTheOthersWhileThereIsNoLeader() {
    var followers = new EarlyFollowers(ME, Set.of(new NodeId("b")));
    node.lease(new LeaseView.Theirs(OLD, Samples.record(1)));
    node.members(new StatusBuilder(OLD).earlyFollowers(Optional.of(followers)).build());
    node.lease(new LeaseView.Vacant(Optional.empty()));
    var keeper = new SlotKeeper(Set.of(), NOW, new Problems(), _ -> {});
    node.see(standbyWithSlot());

    assertThat(keeper.look(node.state, NOW)).isEmpty();
    assertThat(keeper.areReadyOnStandby()).isTrue();

    node.members(Statuses.of(OLD));
    assertThat(keeper.look(node.state, NOW.plusSeconds(3))).isEmpty();
    assertThat(keeper.areReadyOnStandby()).isFalse();
  }

  /** The others connect to it in the middle of its promotion. */
  @Test
  void aStandbyThatIsBeingElectedOrPromotedLeavesItsSlotsToThePromotion() {
    node.see(standbyWithSlot());
    assertThat(StandbyProvisions.place(node.state)).isEqualTo(SlotView.Place.STANDBY);

    var ballot = new Ballot(2, ME, new StoreId("1"));
    node.orders(new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty()));
    assertThat(StandbyProvisions.place(node.state)).isEqualTo(SlotView.Place.PROMOTED_NOW);

    node.orders(ElectionOrders.NONE);
    node.lease(new LeaseView.Mine(Ballot.NONE, NOW.plusSeconds(5), Samples.record(2)));
    node.begins(Operation.PROMOTE);
    assertThat(StandbyProvisions.place(node.state)).isEqualTo(SlotView.Place.PROMOTED_NOW);
  }
}
