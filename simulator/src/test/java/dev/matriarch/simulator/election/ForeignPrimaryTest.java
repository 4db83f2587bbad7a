package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.world.Postgres;
import org.junit.jupiter.api.Test;

class ForeignPrimaryTest {
  @Test
  void aMemberThatRunsThePrimaryOfAnotherClusterStillVotes() {
    var cluster = new ScriptedCluster(false);
    var world = cluster.world;
    world.hosts().forEach(ElectionHost::start);
    var foreign = cluster.leaveFirstLeaderWithAnotherCluster();
    new Recovery(world).awaitHealthy("the manual promotion");
    var leader = cluster.await(it -> it.lease().isPresent());

    new ScenarioVerbs(world).perform("crash " + leader.id);

    assertThat(cluster.await(it -> it.postgres.isManagedPrimary())).isNotIn(leader, foreign);
    assertThat(foreign.postgres.phase).isEqualTo(Postgres.Phase.PRIMARY);
  }
}
