package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.actors.state.Hears;
import dev.matriarch.actors.state.NodeStateTest;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.OperationRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.status.EarlyFollowers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SlotKeeperTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final NodeId OLD = new NodeId("c");
  private static final Duration NOW = Duration.ofHours(1);

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME, OTHER), Map.of());

  private static Observation standbyWithSlot() {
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
    var slot = new ReplicationSlot("b", true, false, false, at, false);
    var status =
        new InstanceStatus("1", 150_000, Instant.EPOCH, role, List.of(), List.of(), List.of(slot));
    return new Observation(
        0, new Seen.Up(status, false), Optional.empty(), false, Optional.empty());
  }

  private Optional<SlotPlan> planned() {
    knowledge.saw(standbyWithSlot(), true, NOW);
    return new SlotKeeper(Set.of(), NOW, _ -> {}).look(knowledge, NOW);
  }

  @Test
  void aStandbyDropsTheSlotsOfMembersUnlessItIsBeingPromoted() {
    assertThat(planned().orElseThrow().drop()).containsExactly("b");

    knowledge.begins(new Decision.Promote(1, 2, "test"));

    assertThat(planned()).isEmpty();
  }

  /** The others connect to it in the middle of its promotion. */
  @Test
  void aStandbyThatIsFencedToLeadHasSlotsForTheOthers() {
    var ballot = new Ballot(2, ME, new StoreId("1"));
    Hears.orders(
        knowledge, new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty()));
    assertThat(planned()).as("its slot is there").isEmpty();

    knowledge.begins(new Decision.Fence("test"));
    assertThat(planned()).as("nothing beside the fence").isEmpty();

    var other = new Ballot(3, OTHER, new StoreId("1"));
    OperationRules.of(OperationResult.of(Operation.FENCE, new Outcome.Done("")), knowledge, NOW);
    Hears.orders(
        knowledge, new ElectionOrders(Optional.of(other), Optional.empty(), Optional.empty()));
    assertThat(planned().orElseThrow().drop()).containsExactly("b");
  }

  /** They stream from it already, and would go back to a leader that is gone. */
  @Test
  void aSuccessorKeepsTheSlotsOfTheOthersWhileNobodyLeads() {
    var followers = new EarlyFollowers(ME, Set.of(new NodeId("b")));
    Hears.lease(knowledge, new LeaseView.Theirs(OLD, NodeStateTest.record(1)));
    knowledge.heard(new TreeMap<>(Map.of(OLD, Statuses.handingOver(OLD, followers))));
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.empty()));
    var keeper = new SlotKeeper(Set.of(), NOW, _ -> {});
    knowledge.saw(standbyWithSlot(), true, NOW);

    assertThat(keeper.look(knowledge, NOW).filter(it -> !it.drop().isEmpty())).isEmpty();
    keeper.done();
    assertThat(keeper.areForEarlyFollowers()).isTrue();

    knowledge.heard(new TreeMap<>(Map.of(OLD, Statuses.of(OLD))));
    var later = NOW.plusSeconds(3);
    assertThat(keeper.look(knowledge, later).orElseThrow().drop()).containsExactly("b");
    assertThat(keeper.areForEarlyFollowers()).isFalse();
  }
}
