package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.trial.Trial;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The two clusters of every build. The assertions concern order and cause, so they also hold on a
 * slow host.
 */
@Tag("cluster")
class HighAvailabilityTest {
  @Test
  void aClusterFromInitSurvivesASwitchoverAnAgentRestartAPowerLossAndAPartition() {
    try (var cluster = TestCluster.initialized("availability", Network.Family.IPV4)) {
      cluster.startAll();
      assertPrivate(cluster.awaitHealthy());
      try (var router = Router.start(cluster, Initialized.haproxy(cluster))) {
        var steps = new Steps(cluster, router);
        steps.underWrites("switchover", (leader, _) -> steps.switchOver(leader));
        steps.underWrites("agent restart", steps::restartAgent);
        steps.underWrites("power loss", steps::cutPower);
        steps.underWrites("partition", steps::partition);
      }
    }
  }

  @Test
  void aClusterWithEtcdSurvivesAPowerLoss() {
    // With etcd, a failover waits for the whole lease.
    var settings =
        ClusterSettings.defaults()
            .with("ttl", "12")
            .with("loop_wait", "1")
            .with("retry_timeout", "5");
    try (var cluster = TestCluster.onVirtualNetwork("availability-etcd", 3, settings)) {
      var etcd = EtcdServers.start(List.of(4), cluster.network()::join, cluster.folder());
      cluster.useEtcd(etcd.hosts());
      cluster.startAll();
      assertOnlyMembersMayReload(cluster, cluster.awaitHealthy());
      try (var router = Router.start(cluster)) {
        var steps = new Steps(cluster, router);
        steps.underWrites("power loss with etcd", steps::cutPower);
      }
    }
  }

  private static void assertPrivate(JvmNode leader) {
    assertThat(leader.rest().get("/config").status()).isIn(401, 403);
    assertThat(
            leader.query(
                "SELECT DISTINCT type FROM pg_hba_file_rules WHERE address <> '127.0.0.1'"))
        .containsExactly("hostssl");
  }

  /** The cluster has no login and no allowlist. */
  private static void assertOnlyMembersMayReload(TestCluster cluster, JvmNode node) {
    var other = cluster.others(node).getFirst().place().namespace();
    assertThat(reload(node, other)).as("from another member").isEqualTo(202);
    assertThat(reload(node, Optional.of(cluster.network().clients()))).isEqualTo(403);
  }

  private static int reload(JvmNode node, Optional<String> from) {
    var api = new Place(node.place().host(), 0, node.place().restPort(), 0, from);
    return new Rest(api).post("/reload", "", TestCluster.TIMEOUT).status();
  }

  private record Steps(TestCluster cluster, Router router) {
    /** Requires one writer at a time, all acknowledged rows, and all members back afterward. */
    void underWrites(String name, BiConsumer<JvmNode, Trial> step) {
      System.out.println("step: " + name);
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      try (var trial = Trial.on(cluster)) {
        step.accept(leader, trial);
        awaitService(cluster.awaitHealthy(), trial);
        trial.verify();
      }
    }

    void switchOver(JvmNode leader) {
      var candidate = cluster.others(leader).getFirst();
      leader.operate("switchover", "--candidate", candidate.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(candidate);
    }

    void restartAgent(JvmNode leader, Trial trial) {
      var postmaster = leader.guarded().orElseThrow().postmaster();
      var timeline = cluster.timeline();
      var mark = leader.logMark();
      leader.operate("restart-agent", leader.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      trial.awaitRow();
      assertThat(leader.logSince(mark)).anyMatch(it -> it.contains("starting matriarch "));
      assertThat(leader.guarded().orElseThrow().postmaster()).isEqualTo(postmaster);
      assertThat(cluster.timeline()).isEqualTo(timeline);
    }

    void cutPower(JvmNode leader, Trial trial) {
      cluster.network().unplug(cluster.number(leader));
      leader.crash();
      var successor = awaitSuccessor(leader, trial);
      cluster.network().plug(cluster.number(leader));
      leader.start();
      assertThat(cluster.awaitHealthy()).isEqualTo(successor);
    }

    void partition(JvmNode leader, Trial trial) {
      var postmaster = leader.guarded().orElseThrow().postmaster();
      leader.execute("CREATE TABLE timed_out (n int)");
      cluster.network().unplug(cluster.number(leader));
      var acknowledged = insertWithQueryTimeout(leader);
      var successor = awaitSuccessor(leader, trial);
      assertThat(successor.query("TABLE timed_out")).containsAll(acknowledged);
      cluster.await("the isolated primary to stop", TIMEOUT, () -> !OsProcess.isAlive(postmaster));
      cluster.network().plug(cluster.number(leader));
      assertThat(cluster.awaitHealthy()).isEqualTo(successor);
    }

    /** Returns the row if the driver, which cancels the waiting commit, reports success. */
    private static List<String> insertWithQueryTimeout(JvmNode isolated) {
      var began = System.nanoTime();
      try (var link = isolated.target().connect();
          var statement = link.connection().createStatement()) {
        link.setTimeout(TIMEOUT);
        statement.setQueryTimeout(1);
        statement.execute("INSERT INTO timed_out VALUES (1)");
        return List.of("1");
      } catch (SQLException e) {
        assertThat(Duration.ofNanos(System.nanoTime() - began))
            .as("the query timeout has expired before: %s", e)
            .isGreaterThan(Duration.ofSeconds(1));
        return List.of();
      }
    }

    private JvmNode awaitSuccessor(JvmNode leader, Trial trial) {
      var successor = cluster.awaitPrimary(cluster.others(leader), TIMEOUT);
      awaitService(successor, trial);
      return successor;
    }

    private void awaitService(JvmNode primary, Trial trial) {
      var since = System.nanoTime();
      cluster.await(
          "a commit on " + primary,
          TIMEOUT,
          () -> trial.writes().firstSince(List.of(primary), since).isPresent());
      cluster.await("HAProxy to route to " + primary, TIMEOUT, () -> isRoutedTo(primary));
    }

    private boolean isRoutedTo(JvmNode primary) {
      var frontend = router.primary();
      // Only a primary assigns transaction IDs.
      var sql = "SELECT host(inet_server_addr()), pg_current_xact_id()";
      try (var connection = frontend.connect(frontend.namespace());
          var statement = connection.createStatement();
          var row = statement.executeQuery(sql)) {
        return row.next() && row.getString(1).equals(primary.place().host());
      } catch (SQLException _) {
        return false;
      }
    }
  }
}
