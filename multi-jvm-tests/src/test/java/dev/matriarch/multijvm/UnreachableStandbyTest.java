package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.store.EtcdServers;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A firewall drops all connections to the standby that has the highest priority. */
@Tag("failover")
class UnreachableStandbyTest {
  private static final int ETCD_HOST = 20;

  @Test
  void theOtherStandbyIsPromotedAsForecast() throws SQLException {
    try (var cluster = cluster("unreachable-standby")) {
      failOver(cluster);
    }
  }

  @Test
  void theOtherStandbyIsPromotedAsForecastWithEtcd() throws SQLException {
    assumeTrue(EtcdServers.isPossible(), "etcd is not installed");
    try (var cluster = cluster("unreachable-standby-etcd")) {
      cluster.useEtcd(
          EtcdServers.start(List.of(ETCD_HOST), cluster.network()::join, cluster.folder()).hosts());
      failOver(cluster);
    }
  }

  private static TestCluster cluster(String name) {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    return TestCluster.onVirtualNetwork(name, 3, TestCluster.quorumMode());
  }

  private static void failOver(TestCluster cluster) throws SQLException {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var unreachable = cluster.others(leader).getFirst();
    var other = cluster.others(leader).getLast();
    unreachable.setTags(Map.of("failover_priority", "2"));
    unreachable.hangUp();
    leader.execute("CREATE TABLE kept AS SELECT 1 AS n");
    awaitForecast(cluster, leader, unreachable);

    unreachable
        .onHost(
            List.of(
                "nft",
                "table inet fault { chain arriving { type filter hook prerouting priority 0;"
                    + " iifname eth0 tcp dport 5432 drop; }; }"))
        .require();
    awaitForecast(cluster, leader, other);
    leader.crash();

    assertThat(cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT)).isEqualTo(other);
    try (var client = cluster.fromClients(other).connect().connection();
        var statement = client.createStatement()) {
      assertThat(statement.executeUpdate("UPDATE kept SET n = 2")).isOne();
    }
  }

  private static void awaitForecast(TestCluster cluster, JvmNode leader, JvmNode successor) {
    var forecast = "If %s failed now, %s would be promoted".formatted(leader, successor);
    cluster.await(
        forecast,
        TestCluster.TIMEOUT,
        () -> leader.rest().get("/cluster").body().contains(forecast));
  }
}
