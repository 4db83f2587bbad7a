package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.matriarch.protocol.model.NodeId;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlotScenarioTest {
  @Test
  void aSlotOnThePrimaryOfAnotherClusterDoesNotKeepTheLeaderFromCreatingItsOwn() {
    var cluster = new ScriptedCluster(false);
    var world = cluster.world;
    // The model visits the hosts in order, so the last one has the last word on the slot.
    world.hosts().getLast().tag("failover_priority", 2);
    world.slots.begin(0);
    world.hosts().forEach(ElectionHost::start);

    // The first leader creates the slot.
    cluster.leaveFirstLeaderWithAnotherCluster();
    assertThatCode(world.slots::end).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStandbyWithTheSlotWinsAlthoughItsFirstCampaignsFail(boolean synchronous) {
    var scene = Failover.withOneCopy(synchronous);
    scene.cluster.perform("mute Prepare of " + scene.holder.id);
    scene.cluster.pass(10_000_000);
    scene.cluster.perform("heal");

    assertThat(scene.winner()).isEqualTo(scene.holder.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherStandbyWinsIfTheOneWithTheSlotNeverDoes(boolean synchronous) {
    var scene = Failover.withOneCopy(synchronous);
    scene.cluster.perform("mute PreVote of " + scene.holder.id);

    assertThat(scene.winner()).isNotEqualTo(scene.holder.id);
  }

  @Test
  void aStandbyThatMayNoLongerLeadIsNotAwaited() {
    var scene = Failover.withOneCopy(true);
    scene.holder.tag("nofailover", true);
    scene.cluster.pass(5_000_000);

    assertThat(scene.cluster.others(scene.holder)).anyMatch(it -> it.postgres.isManagedPrimary());
  }

  @Test
  void aStandbyThatLagsTooMuchIsNotAwaited() {
    var scene =
        Failover.withOneCopy(
            false,
            (cluster, holder) -> {
              holder.stalled = true;
              cluster.await(it -> it.postgres.isManagedPrimary()).postgres.write(2 << 20);
            });
    scene.cluster.pass(10_000_000);

    assertThat(scene.cluster.others(scene.holder)).anyMatch(it -> it.postgres.isManagedPrimary());
  }

  /** The leader's host has just failed. The standby without the slot has the higher priority. */
  private record Failover(ScriptedCluster cluster, ElectionHost holder) {
    static Failover withOneCopy(boolean synchronous) {
      return withOneCopy(synchronous, (_, _) -> {});
    }

    static Failover withOneCopy(
        boolean synchronous, BiConsumer<ScriptedCluster, ElectionHost> before) {
      var cluster = new ScriptedCluster(synchronous);
      cluster.world.slots.begin(0);
      var leader = cluster.settle();
      var holder = cluster.others(leader).getLast();
      var other = cluster.others(leader).getFirst();
      other.tag("failover_priority", 2);
      cluster.world.slots.dropCopy(other);
      cluster.pass(10_000_000);
      before.accept(cluster, holder);
      cluster.pass(2_000_000);
      leader.crash(600_000_000);
      return new Failover(cluster, holder);
    }

    NodeId winner() {
      return cluster.await(it -> it.postgres.isManagedPrimary()).id;
    }
  }
}
