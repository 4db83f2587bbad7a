package dev.matriarch.multijvm.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole sites fail, with their disks, while clients write. */
@Tag("topology")
class SitesTest {
  private static final ClusterSettings STRICT =
      TestCluster.quorumMode()
          .with("synchronous_mode_strict", "true")
          .with("synchronous_cross_site", "remote_only");

  @BeforeAll
  static void requireNetwork() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
  }

  @Test
  void twoSitesAndAWitnessLoseNoCommitWithTheLeadersSite() {
    try (var cluster = TestCluster.onVirtualNetwork("sites", 5, STRICT, 1)) {
      start(cluster, "east", "east", "west", "west", "north");
      try (var trial = Trial.on(cluster)) {
        var leader = cluster.leader();
        var isEast = cluster.number(leader) <= 2;
        var home = cluster.nodes().subList(isEast ? 0 : 2, isEast ? 2 : 4);
        var remote = cluster.dataNodes().stream().filter(it -> !home.contains(it)).toList();
        awaitSetting(cluster, leader, "ANY 2");
        assertThat(leader.operate("list", "--site", isEast ? "west" : "east"))
            .containsPattern("Host +\\| Site")
            .contains("| " + remote.getFirst(), "| " + remote.getLast())
            .doesNotContain("| " + leader);
        assertThat(leader.operate("explain"))
            .containsPattern("site east +\\| may be lost +\\| yes");

        remote.forEach(it -> cluster.network().unplug(cluster.number(it)));
        assertBlocked(cluster, trial, leader);
        remote.forEach(it -> cluster.network().plug(cluster.number(it)));
        trial.awaitRow();
        assertThat(cluster.awaitHealthy()).isEqualTo(leader);
        awaitSetting(cluster, leader, "ANY 2");

        home.forEach(JvmNode::crash);
        home.forEach(it -> UncheckedFiles.delete(it.dataDir()));
        var next = cluster.awaitPrimary(remote, TestCluster.TIMEOUT);
        assertBlocked(cluster, trial, next);
        var relaxed =
            next.rest()
                .patch(
                    "/config",
                    "{\"synchronous_cross_site\": \"prefer_remote\"}",
                    TestCluster.TIMEOUT);
        assertThat(relaxed.ok()).as(relaxed.body()).isTrue();
        trial.awaitRow();
        assertThat(next.operate("list")).contains("Commits are stored on one site only");

        cluster.startAll();
        trial.verify();
        awaitSetting(cluster, next, "ANY 2");
      }
    }
  }

  /** Prints the time from the leader's loss of power to the next commit, with default timeouts. */
  @ParameterizedTest
  @ValueSource(ints = {0, 30, 80})
  void threeSitesFailOverThroughSlowLinks(int roundTripMs) {
    var shipped =
        ClusterSettings.defaults()
            .with("synchronous_mode_strict", "true")
            .with("synchronous_cross_site", "remote_only");
    try (var cluster = TestCluster.onVirtualNetwork("sites-" + roundTripMs, 3, shipped)) {
      cluster
          .nodes()
          .forEach(it ->
              cluster.network().delay(cluster.number(it), roundTripMs / 4.0, cluster.folder()));
      start(cluster, "east", "west", "north");
      // The clones are a wait of their own: the slowest links carry about 1 MB per second.
      cluster.awaitPrimary();

      try (var trial = Trial.on(cluster)) {
        var leader = cluster.awaitHealthy();
        cluster.awaitQuorum(leader, 2);
        cluster.await(
            "the rehearsals",
            TestCluster.TIMEOUT,
            () -> !leader.rest().get("/cluster").body().contains("pending"));
        var fault = System.nanoTime();
        cluster.network().unplug(cluster.number(leader));
        leader.crash();
        trial.awaitRow();
        System.out.printf(
            "round trip %d ms: no commit for %d ms%n",
            roundTripMs, trial.writes().longestGapSince(fault).toMillis());
        // A rewind copies 64 MB of WAL, which takes over a minute through these links.
        cluster.nodes().forEach(it -> cluster.network().endDelay(cluster.number(it)));
        cluster.network().plug(cluster.number(leader));
        leader.start();
        trial.verify();
      }
    }
  }

  private static void start(TestCluster cluster, String... sites) {
    for (var node : cluster.nodes()) {
      node.edit(
          "scope: trial\n", "scope: trial\nsite: %s\n".formatted(sites[cluster.number(node) - 1]));
    }
    cluster.startAll();
  }

  private static void awaitSetting(TestCluster cluster, JvmNode leader, String start) {
    cluster.awaitQuorum(leader, 3);
    cluster.await(
        start,
        TestCluster.TIMEOUT,
        () -> leader.query("SHOW synchronous_standby_names").getFirst().startsWith(start));
  }

  private static void assertBlocked(TestCluster cluster, Trial trial, JvmNode leader) {
    var since = System.nanoTime();
    cluster.await(
        "the alert",
        TestCluster.TIMEOUT,
        () -> leader.rest().metric("matriarch_second_site_missing").equals(Optional.of(1.0)));
    Await.holdsFor(
        Duration.ofSeconds(2),
        () ->
            trial.writes().firstSince(cluster.nodes(), since).isEmpty()
                && leader.rest().isPrimary(),
        cluster::state);
  }
}
