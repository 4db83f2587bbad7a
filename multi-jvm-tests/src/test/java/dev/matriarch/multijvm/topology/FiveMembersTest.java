package dev.matriarch.multijvm.topology;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Five hosts with the files of {@code matriarch init}. */
@Tag("failover")
class FiveMembersTest {
  @Test
  void theLeaderAndAStandbyLosePowerAtOnce() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.onVirtualNetwork("five", 5, ClusterSettings.defaults())) {
      Initialized.setUp(cluster);
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 4);
      leader.execute("CREATE TABLE kept AS SELECT 1 AS n");
      var standby = cluster.others(leader).getFirst();
      var rest = cluster.others(leader).subList(1, 4);

      // The leader goes first, so that it cannot adapt the synchronous set.
      cluster.network().unplug(cluster.number(leader));
      cluster.network().unplug(cluster.number(standby));
      cluster.powerOff(leader);
      cluster.powerOff(standby);

      var successor = cluster.awaitPrimary(rest, TIMEOUT);
      cluster.awaitQuorum(successor, 2);
      successor.execute("INSERT INTO kept VALUES (2)");
      assertThat(successor.query("SELECT sum(n) FROM kept")).containsExactly("3");

      assertThat(successor.operate("member", "remove", leader.name(), "--force"))
          .doesNotContain("synchronous_node_count");
      assertThat(successor.operate("member", "remove", standby.name(), "--force"))
          .contains("matriarch edit-config -s synchronous_node_count=1");
    }
  }
}
