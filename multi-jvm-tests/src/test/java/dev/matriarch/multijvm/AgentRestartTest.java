package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Killed agents that come back while the lease lasts find PostgreSQL running and leave it alone.
 * The lease is long, so that also a busy machine starts an agent within it.
 */
@Tag("operations")
class AgentRestartTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final TestCluster CLUSTER =
      TestCluster.onLoopback("agent-restart", 3, Duration.ofSeconds(25));

  @BeforeEach
  void startWhatIsDown() {
    CLUSTER.startAll();
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Tag("timing-cluster")
  @Test
  void aRestartOfTheLeadersAgentInterruptsNothing() {
    goesOnAfterTheDeathOf(List.of(CLUSTER.awaitHealthy()));
  }

  @Tag("timing-cluster")
  @Test
  void aRestartOfAllAgentsAtOnceInterruptsNothing() {
    goesOnAfterTheDeathOf(CLUSTER.nodes());
  }

  @Tag("timing-cluster")
  @Test
  void restartAgentKeepsThePrimaryAlsoIfAFailoverWouldStartFirst() {
    var leader = CLUSTER.awaitHealthy();
    var pid = leader.agentPid();
    try {
      // A lower ttl would apply only after the current lease.
      assertThat(leader.rest().patch("/config", "{\"primary_race_backoff\": 4}", ANSWER).status())
          .isEqualTo(200);
      goesOnAfter(() ->
          assertThat(leader.operate("restart-agent", leader.name(), "--force"))
              .contains("The cluster is paused until the agent is back", "Success"));
      assertThat(leader.operate("show-config")).doesNotContain("pause");
      assertThat(leader.agentPid()).isEqualTo(pid);
    } finally {
      var _ =
          CLUSTER
              .awaitHealthy()
              .rest()
              .patch("/config", "{\"primary_race_backoff\": null}", ANSWER);
    }
    var standby = CLUSTER.others(leader).getFirst();
    assertThat(leader.operate("restart-agent", standby.name(), "--force"))
        .contains("Success: the agent of " + standby.name())
        .doesNotContain("paused");
  }

  @Test
  void restartAgentRefusesAnInvalidFile() {
    var leader = CLUSTER.awaitHealthy();
    leader.edit("restapi:", "restapi: [");
    try {
      var answer = leader.rest().post("/restart-agent", "", ANSWER);

      assertThat(answer.status()).isEqualTo(412);
      assertThat(answer.body()).contains("--validate-config failed");
    } finally {
      leader.edit("restapi: [", "restapi:");
    }
  }

  @Test
  void aStopInTheFirstMomentOfAnAgentStopsThePostgresThatItFinds() {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    standby.killAgent();
    assertThat(standby.isPostgresRunning()).isTrue();
    var mark = standby.logMark();
    standby.start();
    CLUSTER.await(
        "the first line of the agent",
        Duration.ofSeconds(20),
        () -> standby.logSince(mark).stream().anyMatch(it -> it.contains("starting matriarch ")));
    assertThat(standby.stop(Duration.ofSeconds(30))).isZero();
    assertThat(standby.isPostgresRunning()).isFalse();
    CLUSTER.startAll();
    assertThat(CLUSTER.awaitHealthy()).isEqualTo(leader);
  }

  private static void goesOnAfterTheDeathOf(List<JvmNode> victims) {
    goesOnAfter(() -> {
      victims.forEach(JvmNode::killAgent);
      CLUSTER.startAll();
    });
  }

  private static void goesOnAfter(Runnable restart) {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      var timeline = CLUSTER.timeline();
      var guarded = guarded();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      var mark = leader.logMark();
      var killed = System.nanoTime();
      restart.run();
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(CLUSTER.timeline()).isEqualTo(timeline);
      assertThat(guarded()).as("guardians and postmasters").isEqualTo(guarded);
      assertThat(leader.logSince(mark)).anyMatch(it -> it.contains("reconnected to the guardian"));
      assertThat(trial.writes().firstOfLaterSession(session)).as("new connections").isEmpty();
      assertThat(trial.writes().longestGapSince(killed)).isLessThan(Duration.ofSeconds(2));
    }
  }

  private static List<Optional<JvmNode.Guarded>> guarded() {
    return CLUSTER.nodes().stream().map(JvmNode::guarded).toList();
  }
}
