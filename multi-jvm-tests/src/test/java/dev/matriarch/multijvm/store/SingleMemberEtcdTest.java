package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** One agent in quorum mode with a long lease, and one etcd. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("etcd")
class SingleMemberEtcdTest {
  private static final Duration TTL = Duration.ofSeconds(20);
  private static final int HOST = 2;

  private TestCluster cluster;
  private EtcdServers etcd;

  @BeforeAll
  void start() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster =
        TestCluster.onVirtualNetwork(
            "etcd-single", 1, ClusterSettings.small(TTL).with("synchronous_mode", "quorum"));
    etcd = EtcdServers.start(List.of(HOST), cluster.network()::join, cluster.folder());
    cluster.useEtcd(etcd.hosts());
    cluster.startAll();
  }

  @AfterAll
  void end() {
    cluster.close();
  }

  @Test
  void afterACleanStopItDoesNotWaitForItsOldLease() {
    var node = cluster.awaitHealthy();
    awaitLine(node, 0, "no synchronous standby is available");
    assertThat(node.stop(TestCluster.TIMEOUT)).isZero();
    var mark = node.logMark();

    node.start();
    cluster.awaitHealthy();

    assertThat(node.logSince(mark)).noneMatch(it -> it.contains("lease may not have expired"));
  }

  @Test
  void thePrimaryOutlastsAFullEtcdAndTheLogAndExplainReportIt() {
    var node = cluster.awaitHealthy();
    var postmaster = node.guarded();
    var mark = node.logMark();

    etcd.setFull(HOST, true);
    try {
      awaitLine(node, mark, "its database is full");
      cluster.await(
          "the cause in explain",
          TestCluster.TIMEOUT,
          () -> node.rest().get("/explain").body().contains("its database is full"));
      cluster.await(
          "the condition",
          TestCluster.TIMEOUT,
          () -> node.rest().get("/cluster").body().contains("alarm NOSPACE"));
      var leaseEnd = System.nanoTime() + TTL.toNanos();
      cluster.await(
          "a primary after the end of the last lease that a write confirmed",
          TestCluster.TIMEOUT,
          () -> System.nanoTime() > leaseEnd && node.rest().isPrimary());
      assertThat(node.guarded()).isPresent().isEqualTo(postmaster);
    } finally {
      etcd.setFull(HOST, false);
    }

    awaitLine(node, mark, "etcd is available again");
  }

  private void awaitLine(JvmNode node, int mark, String part) {
    cluster.await(
        part,
        TestCluster.TIMEOUT,
        () -> node.logSince(mark).stream().anyMatch(it -> it.contains(part)));
  }
}
