package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's host dies in a pause, and an operator fails over to the standby that lags. */
@Tag("failover")
class ForcedFailoverTest {
  @ParameterizedTest
  @ValueSource(strings = {"quorum", "off"})
  void theCandidateFirstFetchesTheCommitsOfTheOtherStandby(String mode) {
    try (var cluster = cluster("forced-fetch-" + mode, mode)) {
      var lagging = loseLeaderInPause(cluster);

      var output = lagging.operate("failover", "--candidate", lagging.name(), "--force");

      assertThat(output).contains("Successfully failed over").doesNotContain("is lost");
      assertThat(lagging.query("SELECT count(*) FROM t")).containsExactly("1000");
    }
  }

  @Test
  void inAPauseTheFailoverIsRefusedUntilAStoppedMemberIsStarted() {
    try (var cluster = cluster("forced-stopped", "quorum")) {
      var lagging = loseLeaderInPause(cluster);
      var complete =
          cluster.others(lagging).stream()
              .filter(it -> it.tryQuery("SELECT 1").isPresent())
              .findFirst()
              .orElseThrow();
      complete.killPostmaster();
      cluster.await(
          "the stop of " + complete,
          TestCluster.TIMEOUT,
          () -> lagging.rest().get("/cluster").body().matches("(?s).*\"state\": ?\"stopped\".*"));

      assertThatThrownBy(
              () -> lagging.operate("failover", "--candidate", lagging.name(), "--force"))
          .hasMessageContaining("matriarch restart " + complete.name());
      lagging.operate("restart", complete.name(), "--force");
      var output = lagging.operate("failover", "--candidate", lagging.name(), "--force");

      assertThat(output)
          .contains("Successfully failed over")
          .doesNotContain("is lost", "may be lost on");
      assertThat(lagging.query("SELECT count(*) FROM t")).containsExactly("1000");
    }
  }

  @Test
  void withoutTheFetchTheLossIsReported() {
    try (var cluster = cluster("forced-no-fetch", "quorum")) {
      var lagging = loseLeaderInPause(cluster);

      var output =
          lagging.operate("failover", "--candidate", lagging.name(), "--force", "--no-fetch");

      assertThat(output).containsPattern("WAL that was not fetched is lost: \\d+ bytes on \"node");
      assertThat(lagging.query("SELECT count(*) FROM t")).containsExactly("0");
    }
  }

  private static TestCluster cluster(String name, String mode) {
    var settings = ClusterSettings.small(Duration.ofSeconds(5)).with("synchronous_mode", mode);
    return TestCluster.onVirtualNetwork(name, 3, settings);
  }

  /** Returns the standby that lacks the rows. */
  private static JvmNode loseLeaderInPause(TestCluster cluster) {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    var lagging = cluster.others(leader).getFirst();
    var complete = cluster.others(leader).getLast();
    leader.execute("CREATE TABLE t (n int)");
    awaitRows(cluster, lagging, 0);
    leader.operate("pause", "--wait");
    cluster.network().cutWay(cluster.number(leader), cluster.number(lagging));
    leader.execute("INSERT INTO t SELECT generate_series(1, 1000)");
    awaitRows(cluster, complete, 1000);
    cluster.network().unplug(cluster.number(leader));
    leader.crash();
    for (var standby : cluster.others(leader)) {
      cluster.await(
          standby + " has no leader",
          TestCluster.TIMEOUT,
          () -> TestCluster.view(standby).filter(it -> it.leader().isEmpty()).isPresent());
    }
    return lagging;
  }

  private static void awaitRows(TestCluster cluster, JvmNode node, int count) {
    cluster.await(
        "%d rows on %s".formatted(count, node),
        TestCluster.TIMEOUT,
        () -> node.tryQuery("SELECT 1 FROM t HAVING count(*) = " + count).isPresent());
  }
}
