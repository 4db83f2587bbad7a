package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ForeignTimelineScenarioTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverSkipsTheTimelinesInTheArchive(boolean synchronous) {
    var cluster = new ScriptedCluster(synchronous);
    var leader = cluster.settle();
    cluster.world.hosts().forEach(it -> it.archivedTimeline = 3);
    cluster.pass(2_000_000);

    leader.crash(5_000_000);
    cluster.pass(40_000_000);

    assertThat(cluster.world.hosts()).extracting(it -> it.postgres.timeline()).containsOnly(4);
  }
}
