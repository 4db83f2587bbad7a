package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.HeldPromotion;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After a major upgrade, the linked standby counts before it has streamed from the new primary. */
@Tag("upgrade-faults")
class FirstLeaderTest {
  @Test
  void theLinkedStandbyReplacesAFirstLeaderThatDiesInItsPromotion() throws IOException {
    var cluster = TestCluster.onLoopback("upgrade-first-leader", 3, UpgradedCluster.strict());
    try (var upgraded = new UpgradedCluster(cluster, "15", "17")) {
      var leader = upgraded.start();
      // A switchover puts the cluster on a later timeline than the converted data will have.
      var owner = cluster.others(leader).getFirst();
      leader.operate("switchover", "--candidate", owner.name(), "--force");
      assertThat(upgraded.awaitWhole()).isEqualTo(owner);
      upgraded.beginWrites();
      var promotion = new HeldPromotion(cluster, owner);

      var request = "{\"step\": \"check\", \"confirm\": true, \"to\": 17}";
      var answer = owner.rest().post("/upgrade", request, TestCluster.TIMEOUT);
      assertThat(answer.status()).as(answer.body()).isEqualTo(200);
      var first = promotion.awaitWinner();
      first.crash();

      var next = cluster.awaitPrimary(cluster.others(first), TestCluster.TIMEOUT);
      assertThat(next.query("SHOW server_version").getFirst()).startsWith("17");
      upgraded.awaitWrite();
      assertThat(upgraded.log().lostOn(next.target()).keys()).isEmpty();
    }
  }
}
