package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The synchronous standby returns from a backup while the leader is down. */
@Tag("etcd")
class RestoredStandbyEtcdTest {
  @Test
  void aRestoredStandbyIsPromotedOnlyAfterItHasCaughtUpOrByAnOperator() {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    var settings = ClusterSettings.small(Duration.ofSeconds(5)).with("synchronous_mode", "on");
    try (var cluster = TestCluster.onLoopback("etcd-restored", 2, settings)) {
      cluster.useOwnEtcd();
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var standby = cluster.others(leader).getFirst();
      awaitSynchronousStandby(cluster, leader);
      leader.execute("CREATE TABLE t (n int)");
      backUp(cluster, standby);
      awaitSynchronousStandby(cluster, leader);
      leader.execute("INSERT INTO t VALUES (1)");

      leader.crash();
      returnFromBackup(cluster, standby);

      leader.start();
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      awaitSynchronousStandby(cluster, leader);
      leader.crash();
      cluster.awaitPrimary(List.of(standby), TestCluster.TIMEOUT);
      assertThat(standby.query("SELECT n FROM t")).containsExactly("1");

      returnFromBackup(cluster, standby);
      standby.operate("failover", "--force", "--candidate", standby.name());
      cluster.awaitPrimary(List.of(standby), TestCluster.TIMEOUT);
      assertThat(standby.query("SELECT n FROM t")).isEmpty();
    }
  }

  private static void backUp(TestCluster cluster, JvmNode node) {
    var backup = cluster.directory("backup");
    assertThat(node.stop(TestCluster.TIMEOUT)).isZero();
    cluster.asPostgres("cp", "-aT", node.dataDir().toString(), backup.toString()).require();
    node.edit(
        "\npostgresql:\n",
"""

postgresql:
  create_replica_methods: [unpack, basebackup]
  unpack: {command: 'cp -aT %s %s', no_params: true, no_leader: true}
"""
            .formatted(backup, node.dataDir()));
    node.start();
    cluster.awaitHealthy();
  }

  private static void returnFromBackup(TestCluster cluster, JvmNode node) {
    node.crash();
    UncheckedFiles.delete(node.dataDir());
    var mark = node.logMark();
    node.start();
    cluster.await(
        "the refusal to compete for the leader key",
        TestCluster.TIMEOUT,
        () ->
            node.logSince(mark).stream()
                    .anyMatch(it -> it.contains("has not caught up with a leader"))
                && node.rest()
                    .self()
                    .filter(it -> it.has("xlog") && it.has("cluster_unlocked"))
                    .isPresent());
    var status = node.rest().self().orElseThrow();
    assertThat(status.path("role").asText()).isEqualTo("replica");
    assertThat(status.path("watchdog_failed").asBoolean()).as("ignored by Patroni").isTrue();
    assertThat(status.at("/matriarch/caught_up").asText()).isEqualTo("false");
  }

  private static void awaitSynchronousStandby(TestCluster cluster, JvmNode leader) {
    cluster.await(
        "a synchronous standby",
        TestCluster.TIMEOUT,
        () -> cluster.withRole(leader, "sync_standby").size() == 1);
  }
}
