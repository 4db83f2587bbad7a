package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In asynchronous mode, the only standby lags by more than {@code maximum_lag_on_failover}. */
@Tag("failover")
class LaggingStandbyTest {
  private static final Duration TTL = Duration.ofSeconds(3);

  /** Long enough for heartbeats to tell the standby the leader's WAL position. */
  private static final Duration BEATS = Duration.ofSeconds(1);

  @Test
  void thereIsNoLeaderUntilTheLostOneReturnsAndTheStandbySaysWhy() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    try (var cluster =
        TestCluster.onVirtualNetwork("lagging-standby", 3, ClusterSettings.small(TTL), 1)) {
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var old = cluster.leader();
        var standby = cluster.dataNodes().stream().filter(it -> !it.equals(old)).findFirst();
        var lagging = standby.orElseThrow();
        var sender = old.query("SELECT pid FROM pg_stat_replication").getFirst();
        OsProcess.signal("STOP", Long.parseLong(sender));
        old.query(
            "SELECT pg_logical_emit_message(false, 'test', repeat('x', %d))"
                .formatted(2 * NodeFile.LAG_MAX));
        old.execute("CREATE TABLE lacking AS SELECT 1 AS n");
        cluster.await(
            "a standby that lacks too much", TestCluster.TIMEOUT, () -> saysWhy(lagging, old));
        Await.holdsFor(BEATS, () -> true, cluster::state);
        old.crash();
        // Without the limit, the standby would be promoted soon after the lease expires.
        Await.holdsFor(
            TTL.multipliedBy(3),
            () -> cluster.primary(cluster.others(old)).isEmpty(),
            cluster::state);
        cluster.await("the reason", TestCluster.TIMEOUT, () -> saysWhy(lagging, old));
        old.start();
        trial.verify();
        // The standby may catch up and lead before the old leader does.
        assertThat(cluster.leader().query("SELECT n FROM lacking")).containsExactly("1");
      }
    }
  }

  private static boolean saysWhy(JvmNode lagging, JvmNode leader) {
    return lagging
        .rest()
        .get("/explain?format=text")
        .body()
        .lines()
        .anyMatch(it ->
            it.matches(
                "%s candidate: no, it is [0-9]+ bytes behind %s; maximum_lag_on_failover is %d"
                    .formatted(lagging, leader, NodeFile.LAG_MAX)));
  }
}
