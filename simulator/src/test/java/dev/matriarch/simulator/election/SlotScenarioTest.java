package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.api.Test;

class SlotScenarioTest {
  @Test
  void aSlotOnThePrimaryOfAnotherClusterDoesNotKeepTheLeaderFromCreatingItsOwn() {
    var cluster = new ScriptedCluster(false);
    var world = cluster.world;
    // The model visits the hosts in order, so the last one has the last word on the slot.
    world.hosts().getLast().tag("failover_priority", 2);
    world.slots.begin(0);
    world.hosts().forEach(ElectionHost::start);

    // The first leader creates the slot, but cannot record its system identifier.
    var first = cluster.await(it -> it.postgres.primaryOn().isPresent());
    new ScenarioVerbs(world).perform("cut off " + first.id);
    var second = cluster.await(it -> it != first && it.postgres.isAnsweredFor());
    cluster.await(
        it -> it == second && it.disk.record().orElseThrow().systemIdentifier().isPresent());
    world.network.calm();
    cluster.await(it -> it == first && it.disk.version().equals(second.disk.version()));
    first.postgres.promoteByHand();

    assertThat(world.referee.runsAnotherCluster(first)).isTrue();
    assertThatCode(world.slots::end).doesNotThrowAnyException();
  }
}
