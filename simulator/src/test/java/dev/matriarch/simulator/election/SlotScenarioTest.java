package dev.matriarch.simulator.election;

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

    // The first leader creates the slot.
    cluster.leaveFirstLeaderWithAnotherCluster();
    assertThatCode(world.slots::end).doesNotThrowAnyException();
  }
}
