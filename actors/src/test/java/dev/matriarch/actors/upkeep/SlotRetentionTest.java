package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * The slots of member a over time and across agent restarts. Member b is its standby or leader; w
 * is a witness.
 */
class SlotRetentionTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId W = new NodeId("w");
  private static final Endpoint AT = new Endpoint("10.0.0.2", 5432);
  private static final Lsn END = new Lsn(9);
  private static final MemberStatus STANDBY = Statuses.streaming(new Incarnation(B, 1), AT, "0/9");
  private static final ClusterRecord RECORD =
      Samples.record(1).withConfig(Map.of("member_slots_ttl", 60), 5_000);

  private final Set<String> slots = new TreeSet<>();
  private final List<String> dropped = new ArrayList<>();
  private final List<String> logged = new ArrayList<>();
  private Set<String> logical = Set.of();
  private Duration now = Duration.ofHours(1);
  private DrivenNode node = leader(A, B, W);
  private SlotKeeper keeper = new SlotKeeper(Set.of(), now, new Problems(), logged::add);

  @Test
  void aWitnessHasNoSlotOnceThisAgentHasHeardFromIt() {
    for (var starts = 0; starts < 2; starts++) {
      run(30, STANDBY);
      assertThat(slots).as("w may have PostgreSQL").containsExactly("b", "w");
      run(3, STANDBY, Statuses.of(W));
      assertThat(slots).containsExactly("b");
      node.lease(new LeaseView.Theirs(B, RECORD));
      run(30, Statuses.primary(B, AT, 1));
      assertThat(slots).doesNotContain("w");
      node.lease(lease());
      run(30, STANDBY);
      assertThat(slots).containsExactly("b");
      restartAgent(A, B, W);
    }
  }

  @Test
  void aStandbyDropsTheSlotsThatItsLeaderDoesNotReport() {
    run(5, STANDBY);
    node.lease(new LeaseView.Theirs(B, RECORD));
    run(3, Statuses.primary(B, AT, 1));
    assertThat(slots).isEmpty();
    run(60, Statuses.primary(B, AT, 1));
    assertThat(slots).isEmpty();
  }

  @Test
  void theSlotOfAnUnreachableMemberSurvivesAnAgentRestartAndThenExpires() {
    run(5, STANDBY);
    run(20);
    restartAgent(A, B, W);
    run(35);
    assertThat(dropped).isEmpty();
    run(35);
    assertThat(slots).isEmpty();
    run(60);
    assertThat(slots).isEmpty();
    assertThat(logged)
        .containsOnlyOnce(
            "dropping the inactive slot b: its member has not streamed for member_slots_ttl");
  }

  @Test
  void theSlotOfARemovedMemberExpiresAndItsNameIsThenFreeForUsers() {
    slots.add("backup");
    run(5, STANDBY, Statuses.of(W));
    restartAgent(A);
    run(59);
    assertThat(dropped).isEmpty();
    run(6);
    assertThat(slots).containsExactly("backup");
    slots.add("b");
    run(100);
    restartAgent(A);
    run(100);
    assertThat(slots).containsExactly("b", "backup");
  }

  @Test
  void aNameConflictIsLoggedOnceEachTimeItAppears() {
    run(3, STANDBY, Statuses.of(W));
    for (var times = 1; times <= 2; times++) {
      logical = Set.of("b");
      run(60, STANDBY);
      assertThat(logged).hasSize(times).allMatch(it -> it.contains("slot b is needed"));
      logical = Set.of();
      run(3, STANDBY);
    }
  }

  private static LeaseView lease() {
    return new LeaseView.Mine(Ballot.NONE, Duration.ofDays(1), RECORD);
  }

  private static DrivenNode leader(NodeId... members) {
    var started = TestSystem.node(A, Set.of(members), Map.of());
    started.lease(lease());
    return started;
  }

  private void restartAgent(NodeId... members) {
    node = leader(members);
    keeper = new SlotKeeper(keeper.ofMembers(), now, new Problems(), logged::add);
  }

  private void run(int seconds, MemberStatus... reachable) {
    node.members(reachable);
    var role =
        node.state.holdsLease()
            ? new InstanceStatus.Primary(1, END, END)
            : ((Seen.Up) Samples.standby()).status().role();
    for (var i = 0; i < seconds; i++) {
      now = now.plusSeconds(1);
      var existing = slots.stream().map(this::slot).toList();
      node.see(
          new Seen.Up(
              new InstanceStatus(
                  Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), existing),
              false));
      keeper.look(node.state, now).ifPresent(this::apply);
    }
  }

  private void apply(SlotPlan plan) {
    for (var step : plan.steps()) {
      switch (step) {
        case SlotPlan.Step.Create(var name, _) -> slots.add(name);
        case SlotPlan.Step.Drop(var name) -> {
          slots.remove(name);
          dropped.add(name);
        }
        case SlotPlan.Step.Advance _, SlotPlan.Step.Disconnect _ -> throw new AssertionError(step);
      }
    }
    keeper.done();
  }

  private ReplicationSlot slot(String name) {
    var end = Optional.of(END);
    var active = node.state.members().streaming().contains(new NodeId(name));
    var decoding =
        Optional.of(new ReplicationSlot.Decoding("", "", false, false, end, Optional.empty()))
            .filter(_ -> logical.contains(name));
    return new ReplicationSlot(
        name,
        active,
        false,
        end,
        false,
        Optional.empty(),
        false,
        Optional.empty(),
        false,
        decoding);
  }
}
