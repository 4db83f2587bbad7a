package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.world.ServerFaults.Disk;
import org.junit.jupiter.api.Test;

/** The leader's agent stops while its checkpoint is slow. */
class PlannedStopScenarioTest {
  private final ScriptedCluster cluster = new ScriptedCluster(true);
  private final ElectionHost leader = cluster.settle();

  @Test
  void thePrimaryCommitsUntilTheCheckpointHasCompleted() {
    stopAgent(35_000_000);
    cluster.pass(34_000_000);
    var acknowledged = cluster.world.commits.count();
    cluster.pass(900_000);
    assertThat(cluster.world.commits.count()).isGreaterThan(acknowledged);
    assertThat(leader.postgres.isManagedPrimary()).isTrue();
    anotherLeadsWithin(1_000_000);
  }

  @Test
  void aCheckpointThatDoesNotEndOnlyDelaysTheStop() {
    stopAgent(600_000_000);
    anotherLeadsWithin(91_000_000);
  }

  @Test
  void aHungDiskEndsTheWaitForTheCheckpoint() {
    leader.postgres.faults.disk = Disk.HUNG;
    stopAgent(0);
    anotherLeadsWithin(15_000_000);
  }

  @Test
  void aLeaderThatIsCutOffDuringTheCheckpointIsReplaced() {
    stopAgent(600_000_000);
    cluster.pass(100_000);
    cluster.perform("cut off " + leader.id);
    anotherLeadsWithin(10_000_000);
  }

  private void stopAgent(long checkpointUs) {
    leader.postgres.faults.checkpointUs = checkpointUs;
    leader.agent.supervisor().stop(it -> it, () -> {});
  }

  private void anotherLeadsWithin(long us) {
    cluster.pass(us);
    assertThat(leader.postgres.runs()).isFalse();
    assertThat(cluster.others(leader))
        .filteredOn(it -> it.postgres.isManagedPrimary())
        .singleElement()
        .satisfies(it -> assertThat(cluster.world.commits.lackedBy(it)).isEmpty());
  }
}
