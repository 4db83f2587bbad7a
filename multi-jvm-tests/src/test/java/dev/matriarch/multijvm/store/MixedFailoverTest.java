package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.client.WriteHistory;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Patroni and Matriarch members with one synchronous standby. Only that standby is promoted,
 * whichever agent the leader runs, and no acknowledged commit is lost.
 */
@Tag("patroni")
class MixedFailoverTest {
  private static final ClusterSettings SETTINGS =
      ClusterSettings.small(Duration.ofSeconds(8))
          .with("retry_timeout", "3")
          .with("synchronous_mode", "on");

  @Test
  void theSynchronousStandbyTakesOverWhetherItRunsPatroniOrMatriarch() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(PatroniMember.isPossible(), "there is no Patroni here: apt-get install patroni");
    try (var cluster = MixedCluster.ofPatroni(SETTINGS);
        var writes = WriteHistory.of(cluster.servers(), cluster.servers().leader())) {
      new Story(cluster, writes).play();
    }
  }

  private record Story(MixedCluster cluster, WriteHistory writes) {
    void play() {
      cluster.await("the first row", () -> !writes.rows().isEmpty());
      var servers = cluster.servers();
      var first = servers.leader();
      var second = servers.others(first).getFirst();
      var third = servers.others(first).getLast();
      cluster.replaceByOurs(second);
      // Restarting one standby makes the other synchronous.
      cluster.restartPatroni(third);

      lose(first, second);
      // The first standby to stream becomes synchronous, and here that must be Patroni's.
      awaitSynchronous(second, third);
      cluster.startOurs(first);
      lose(second, third);
      cluster.await(
          "the report of the failover to Patroni",
          () ->
              first
                  .rest()
                  .get("/metrics")
                  .body()
                  .contains("from=\"%s\",reason=\"Patroni took over\"".formatted(second.name())));
      cluster.startPatroni(second);
      awaitSynchronous(third, first);
      cluster.switchOver(third, first);

      var whole = System.nanoTime();
      cluster.await("more rows", () -> writes.firstSince(List.of(first), whole).isPresent());
      writes.close();
      assertThat(writes.twoWriters()).as("two primaries at a time").isEmpty();
      assertThat(writes.unexplainedLosses(first)).as("lost rows").isEmpty();
    }

    /**
     * Crashes the leader's host. The asynchronous standby, which runs the same agent as the leader,
     * must not be promoted.
     */
    private void lose(JvmNode leader, JvmNode successor) {
      awaitSynchronous(leader, successor);
      var died = System.nanoTime();
      cluster.crash(leader);
      var others = cluster.servers().others(leader);
      cluster.await("a row elsewhere", () -> writes.firstSince(others, died).isPresent());
      var row = writes.firstSince(others, died).orElseThrow();
      assertThat(row.node()).isEqualTo(successor.name());
      System.out.printf(
          "%s dead, first row of %s after %d ms%n",
          leader, successor, Duration.ofNanos(row.acknowledged() - died).toMillis());
    }

    private void awaitSynchronous(JvmNode leader, JvmNode standby) {
      cluster.await(
          "commits wait for " + standby,
          () -> cluster.servers().withRole(leader, "sync_standby").equals(List.of(standby)));
    }
  }
}
