package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.node.state.Operation;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DataSwapTest {
  /** As when the cluster is resumed just after a restore has swapped the directories. */
  @Test
  void aStartThatWasDecidedForTheOldDataDoesNotStartTheRestoredData() {
    var cluster = new ScriptedCluster(false);
    var world = cluster.world;
    var notes = new ArrayList<String>();
    world.trace.onNote((_, text) -> notes.add(text));
    world.hosts().forEach(ElectionHost::start);
    new Recovery(world).awaitHealthy("the start");
    var leader = cluster.await(it -> it.lease().isPresent());
    // Without a possible successor, the leader starts its server again.
    world.hosts().stream().filter(it -> it != leader).forEach(it -> it.tag("nofailover", true));
    leader.postgres.died();
    cluster.await(it ->
        it.agent.supervisor().node().work().busy().equals(Optional.of(Operation.START_PRIMARY)));

    var restored = leader.postgres.wal.orElseThrow().promoted(9, world.nextId());
    leader.postgres.provided(restored, true, world.nextId());

    cluster.await(
        _ -> notes.contains("the data directory has been replaced") || leader.postgres.runs());
    assertThat(leader.postgres.runs()).as("after %s", notes).isFalse();
  }
}
