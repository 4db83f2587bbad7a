package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.trial.ReportedFailover;
import dev.matriarch.multijvm.trial.Trial;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each way of detecting a failed leader, with the default timeouts and one network namespace per
 * host.
 */
@Tag("failover")
class FailureDetectionTest {
  private static final Duration SUSPICION = Duration.ofSeconds(2);

  private static Optional<TestCluster> made = Optional.empty();

  @BeforeAll
  static void connect() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    made =
        Optional.of(
            TestCluster.onVirtualNetwork("failure-detection", 3, ClusterSettings.defaults()));
  }

  @BeforeEach
  void startWhatIsDown() {
    cluster().startAll();
    cluster().awaitQuorum(cluster().awaitHealthy(), 2);
  }

  @AfterAll
  static void end() {
    made.ifPresent(TestCluster::close);
  }

  private static TestCluster cluster() {
    return made.orElseThrow();
  }

  @Test
  void aFrozenAgentWhosePostgresAnswersKeepsThePrimaryAndTheMetricsShowHowCloseItWas()
      throws SQLException {
    var leader = cluster().leader();
    var timeline = cluster().timeline();
    var standby = cluster().others(leader).getFirst();
    var frozen = SUSPICION.multipliedBy(2);
    var cleared = metric(standby, "matriarch_suspicions_cleared_total");
    try (var session = leader.connect()) {
      leader.freezeAgent();
      try {
        Await.holdsFor(frozen, () -> !standby.rest().isPrimary(), cluster()::state);
      } finally {
        leader.thawAgent();
      }

      cluster()
          .await(
              "a cleared suspicion",
              TestCluster.TIMEOUT,
              () -> metric(standby, "matriarch_suspicions_cleared_total") > cleared);
      assertThat(metric(standby, "matriarch_heartbeat_gap_max_seconds"))
          .isGreaterThanOrEqualTo((double) frozen.toSeconds());
      assertThat(cluster().awaitHealthy()).isEqualTo(leader);
      assertThat(cluster().timeline()).isEqualTo(timeline);
      assertThat(session.isValid(10)).isTrue();
    }
  }

  @Tag("timing-cluster")
  @Test
  void processesThatAreGoneAreReplacedWithoutWaitingForSuspicion() {
    try (var trial = Trial.on(cluster())) {
      var old = cluster().leader();

      old.crash();

      var next = cluster().awaitPrimary(cluster().others(old), TestCluster.TIMEOUT);
      old.start();
      trial.verify();
      var told = ReportedFailover.of(cluster(), "fail-over", old, next);
      assertThat(told.path("evidence").asText()).isEqualTo("agent and PostgreSQL not running");
      assertThat(told.path("state").asText()).isEqualTo("complete");
      assertThat(told.at("/phases_ms/suspected").asLong()).isLessThan(SUSPICION.toMillis());
    }
  }

  @Test
  void anUnreachableLeaderIsReplacedAndSaysLaterThatItWasAlive() {
    try (var trial = Trial.on(cluster())) {
      var old = cluster().leader();

      cluster().network().unplug(cluster().number(old));

      var next = cluster().awaitPrimary(cluster().others(old), TestCluster.TIMEOUT);
      cluster().network().plug(cluster().number(old));
      trial.verify();
      var told = ReportedFailover.of(cluster(), "fail-over", old, next);
      assertThat(told.path("evidence").asText()).isEqualTo("host unreachable");
      assertThat(told.at("/phases_ms/suspected").asLong())
          .isGreaterThanOrEqualTo(SUSPICION.toMillis());
      var alive = "was still running when %s replaced it as the leader".formatted(next);
      assertThat(old.log()).anyMatch(it -> it.contains("WARNING") && it.contains(alive));
      assertThat(next.rest().get("/explain").body()).contains(alive, "would have avoided");
    }
  }

  private static double metric(JvmNode node, String name) {
    return node.rest().metric(name).orElseThrow();
  }
}
