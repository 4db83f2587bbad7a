package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.HeldPromotion;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With etcd, the cluster gets a primary with all commits while a running member holds them. */
@SuppressWarnings("NullAway.Init")
@Tag("etcd")
class EtcdHoldersTest {
  private static final String COUNT = "SELECT count(*) FROM acknowledged";

  private TestCluster cluster;

  @AfterEach
  void end() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void aCandidateFetchesTheWalOfANofailoverStandby() {
    var holder = 3;
    create("etcd-fetch", "quorum");
    cluster.node(holder).setTags(Map.of("nofailover", "true"));
    var leader = start();
    cluster.awaitQuorum(leader, 2);
    var behind = third(leader, cluster.node(holder));
    commitWithout(leader, behind, cluster.node(holder));

    leader.crash();

    assertThat(cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT)).isEqualTo(behind);
    assertThat(behind.query(COUNT)).containsExactly("1000");
  }

  @Test
  void aForcedFailoverInAPauseFetchesFirst() {
    create("etcd-forced", "off");
    var leader = start();
    var behind = cluster.others(leader).getFirst();
    leader.operate("pause", "--wait");
    commitWithout(leader, behind, third(leader, behind));

    leader.crash();
    cluster.await(
        "the end of the lease",
        TestCluster.TIMEOUT,
        () ->
            behind.rest().self().filter(it -> it.path("cluster_unlocked").asBoolean()).isPresent());
    var output = behind.operate("failover", "--candidate", behind.name(), "--force");

    assertThat(output).doesNotContain("is lost");
    cluster.awaitPrimary(List.of(behind), TestCluster.TIMEOUT);
    assertThat(behind.query(COUNT)).containsExactly("1000");
  }

  @Test
  void theFormerPrimaryTakesOverIfItsSuccessorDiesInASwitchover() {
    create("etcd-successor", "on");
    var leader = start();
    cluster.await(
        "a synchronous standby",
        TestCluster.TIMEOUT,
        () -> cluster.withRole(leader, "sync_standby").size() == 1);
    var successor = cluster.withRole(leader, "sync_standby").getFirst();
    leader.execute("INSERT INTO acknowledged SELECT generate_series(1, 1000)");
    var promotion = new HeldPromotion(cluster, leader);

    try (var _ =
        leader
            .terminal("switchover", "--candidate", successor.name(), "--force")
            .start(cluster.logs().resolve("switchover.log"))) {
      assertThat(promotion.awaitWinner()).isEqualTo(successor);
      successor.crash();
      var primary = cluster.awaitPrimary(cluster.others(successor), TestCluster.TIMEOUT);
      // The health check passes as soon as the member has the lease.
      cluster.await(
          "the end of the promotion",
          TestCluster.TIMEOUT,
          () -> primary.tryQuery("SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent());

      assertThat(primary.query(COUNT)).containsExactly("1000");
      primary.executeSlow("INSERT INTO acknowledged VALUES (0)");
    }
  }

  private void create(String name, String mode) {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    var settings =
        TestCluster.quorumMode()
            .with("synchronous_mode", mode)
            .with("synchronous_mode_strict", "true");
    cluster = TestCluster.onLoopback(name, 3, settings);
    var _ = cluster.useOwnEtcd();
  }

  private JvmNode start() {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    leader.executeSlow("CREATE TABLE acknowledged (n int)");
    return leader;
  }

  private JvmNode third(JvmNode one, JvmNode another) {
    return cluster.others(one).stream().filter(it -> !it.equals(another)).findFirst().orElseThrow();
  }

  /** A stopped WAL sender leaves nothing in the socket that the standby could still read. */
  private void commitWithout(JvmNode leader, JvmNode behind, JvmNode holder) {
    cluster.await("the table", TestCluster.TIMEOUT, () -> behind.tryQuery(COUNT).isPresent());
    var sender =
        "SELECT pid FROM pg_stat_replication WHERE application_name = '%s'".formatted(behind);
    OsProcess.signal("STOP", Long.parseLong(leader.query(sender).getFirst()));
    leader.executeSlow("INSERT INTO acknowledged SELECT generate_series(1, 1000)");
    cluster.await(
        "the rows on " + holder,
        TestCluster.TIMEOUT,
        () -> holder.tryQuery(COUNT).orElse("").equals("1000"));
    assertThat(behind.query(COUNT)).containsExactly("0");
  }
}
