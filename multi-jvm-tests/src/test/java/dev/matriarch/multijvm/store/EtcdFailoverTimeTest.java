package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The timeouts that {@code init --etcd} sets. */
@Tag("timing-cluster")
class EtcdFailoverTimeTest {
  private static final int ETCD_HOST = 20;
  private static final int FAILOVERS = 3;

  @Test
  void writesResumeWithinEightSecondsOfAPowerLoss() {
    try (var cluster = TestCluster.asShipped("etcd-failover-time", Network.Family.IPV4)) {
      var etcd = EtcdServers.start(List.of(ETCD_HOST), cluster.network()::join, cluster.folder());
      Initialized.setUp(cluster, "--no-secure", "--etcd", etcd.hosts());
      cluster.expectEtcd();
      cluster.startAll();
      for (var round = 0; round < FAILOVERS; round++) {
        var outage = outageAfterAPowerLoss(cluster);
        System.out.printf("dead host with etcd, write outage: %d ms%n", outage.toMillis());
        assertThat(outage).isLessThan(Duration.ofSeconds(8));
      }
    }
  }

  private static Duration outageAfterAPowerLoss(TestCluster cluster) {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    try (var trial = Trial.on(cluster)) {
      trial.awaitRow();
      var began = System.nanoTime();
      cluster.network().unplug(cluster.number(leader));
      leader.crash();
      cluster.await(
          "a commit on another member",
          TestCluster.TIMEOUT,
          () -> trial.writes().firstSince(cluster.others(leader), began).isPresent());
      var outage = trial.writes().longestGapSince(began);

      cluster.network().plug(cluster.number(leader));
      leader.start();
      cluster.awaitHealthy();
      trial.verify();
      return outage;
    }
  }
}
