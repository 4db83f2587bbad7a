package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.world.Postgres;
import org.junit.jupiter.api.Test;

class AheadScenarioTest {
  @Test
  void aStandbyThatWasAheadOfThePrimaryVotesButIsNeitherElectedNorCloned() {
    var cluster = new ScriptedCluster(false);
    var leader = cluster.settle();
    var stray = cluster.others(leader).getFirst();
    stray.restartAgent(100_000);
    stray.postgres.died();
    stray.postgres.runByHand(ManualPromotions.MISSED_BYTES, true);
    stray.postgres.startStandby(); // the control file no longer shows the primary
    var wal = stray.postgres.wal;

    cluster.await(it -> it.postgres.ahead.isPresent() && !it.postgres.runs());
    cluster.perform("crash " + leader.id);
    var winner = cluster.await(it -> it.postgres.isManagedPrimary());
    cluster.pass(10_000_000);

    assertThat(winner).isNotIn(leader, stray);
    assertThat(stray.postgres.phase).isEqualTo(Postgres.Phase.STOPPED);
    assertThat(stray.postgres.wal).isEqualTo(wal);
  }
}
