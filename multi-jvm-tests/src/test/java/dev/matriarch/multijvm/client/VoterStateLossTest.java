package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's procedure for a cluster whose state only a minority still has. */
@Tag("operations")
class VoterStateLossTest {
  @Test
  void theMemberWithTheLastVoterFileIsRecoveredAndTheOthersVoteAgain() {
    try (var cluster = TestCluster.inQuorumMode("voter-state-loss", 3)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var survivor = cluster.others(leader).getFirst();
      var others = cluster.others(survivor);
      leader.execute("CREATE TABLE kept AS SELECT 1 AS n");
      cluster.await(
          "the row", TestCluster.TIMEOUT, () -> survivor.tryQuery("TABLE kept").isPresent());

      cluster.nodes().forEach(JvmNode::freezeAgent);
      cluster.nodes().forEach(JvmNode::crash);
      others.forEach(it -> UncheckedFiles.delete(it.stateDir().resolve("voter.json")));
      cluster.startAll();
      cluster.await("all agents", TestCluster.TIMEOUT, () -> cluster.isJoined(cluster.nodes()));
      Await.holdsFor(
          Duration.ofSeconds(5), () -> cluster.primary(cluster.nodes()).isEmpty(), cluster::state);

      assertThat(survivor.stop(TestCluster.TIMEOUT)).isZero();
      survivor.operate("recover-majority", "--cluster", "trial");
      survivor.start();
      assertThat(cluster.awaitHealthy()).isEqualTo(survivor);
      cluster.awaitQuorum(survivor, 2);
      survivor.execute("INSERT INTO kept VALUES (2)");

      survivor.crash();
      var next = cluster.awaitPrimary(others, TestCluster.TIMEOUT);
      assertThat(next.query("TABLE kept")).containsExactly("1", "2");
    }
  }
}
