package dev.matriarch.multijvm.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.testkit.Target;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** PgBouncer is never left paused, and a long transaction does not hold up the other clients. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("clients")
class HoldHazardsTest {
  private final PooledCluster pooled =
      PooledCluster.of(TestCluster.inQuorumMode("pgbouncer-hazards", 3));
  private final TestCluster cluster = pooled.cluster();
  private final PgBouncers poolers = pooled.poolers();
  private JvmNode leader;
  private JvmNode standby;

  @BeforeEach
  void startWhatIsDown() {
    leader = pooled.ready();
    standby = cluster.others(leader).getLast();
  }

  @AfterAll
  void end() {
    pooled.close();
  }

  private Target.Link inTransaction() throws SQLException {
    return inTransaction(poolers.target(standby));
  }

  private static Target.Link inTransaction(Target target) throws SQLException {
    var link = target.connect();
    link.connection().setAutoCommit(false);
    link.ask("SELECT 1");
    return link;
  }

  @Tag("timing-cluster")
  @Test
  void aLongTransactionRefusesTheSwitchoverAndIsNamed() throws SQLException {
    try (var direct = inTransaction(leader.target());
        var report = inTransaction()) {
      var pid = report.ask("SELECT pg_backend_pid()");
      var older = direct.ask("SELECT pg_backend_pid()");
      var slowest =
          pooled.withoutErrors(
              () -> {
                var began = System.nanoTime();
                var answer = pooled.switchOver(leader);
                assertThat(Duration.ofNanos(System.nanoTime() - began))
                    .isLessThan(Duration.ofSeconds(10));
                assertThat(answer.status()).isEqualTo(412);
                assertThat(answer.body())
                    .contains("PgBouncer on " + standby, "pid %s, user postgres".formatted(pid))
                    .doesNotContain("pid %s,".formatted(older));
              },
              "-c",
              "2",
              "-R",
              "20");
      assertThat(slowest).as("one attempt, not all three").isLessThan(Duration.ofSeconds(3));
      assertThat(report.ask("SELECT pg_backend_pid()")).isEqualTo(pid);
      assertThat(cluster.leader()).isEqualTo(leader);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"killed", "frozen", "replaced", "leader killed"})
  void aPauseEndsWhateverHappensToTheAgent(String fate) throws SQLException {
    try (var _ = inTransaction()) {
      var answer = CompletableFuture.supplyAsync(() -> pooled.switchOver(leader));
      cluster.await("the pause", TestCluster.TIMEOUT, () -> poolers.isPaused(standby));
      switch (fate) {
        case "frozen" -> standby.freezeAgent();
        case "leader killed" -> leader.killAgent();
        default -> standby.killAgent();
      }
      assertThat(poolers.isPaused(standby)).isTrue();
      if (fate.equals("replaced")) {
        standby.start();
      }
      cluster.await(
          "the end of the pause", Duration.ofSeconds(16), () -> !poolers.isPaused(standby));
      if (fate.equals("frozen")) {
        standby.thawAgent();
      }
      answer.join();
    }
  }

  @Test
  void aPgBouncerWhoseAgentIsDownDoesNotServeTheFormerPrimary() {
    var successor = cluster.others(leader).getFirst();
    standby.killAgent();
    var request = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, successor);
    assertThat(leader.rest().post("/switchover", request, TestCluster.TIMEOUT).body())
        .endsWith("; no PgBouncer was paused on " + standby);
    cluster.await(
        "the former primary as a standby",
        TestCluster.TIMEOUT,
        () -> leader.tryQuery("SELECT pg_is_in_recovery()").equals(Optional.of("t")));
    assertThatThrownBy(() -> poolers.target(standby).connect().ask("SELECT 1"))
        .isInstanceOf(SQLException.class);
  }

  @Test
  void aRollingRestartCostsNoError() {
    pooled.withoutErrors(
        () -> standby.operate("restart", "--rolling", "--force"), "-c", "2", "-R", "20");
  }

  @Test
  void aCandidateThatDiesDuringThePauseCostsNoError() throws SQLException {
    var candidate = cluster.others(leader).getFirst();
    var request = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, candidate);
    try (var load = poolers.load(standby, "-c", "2", "-R", "20");
        var transaction = inTransaction()) {
      var answer =
          CompletableFuture.supplyAsync(
              () -> leader.rest().post("/switchover", request, TestCluster.TIMEOUT));
      cluster.await("the pause", TestCluster.TIMEOUT, () -> poolers.isPaused(standby));
      candidate.crash();
      transaction.connection().commit();
      assertThat(answer.join().body()).doesNotStartWith("Successfully");
      cluster.await(
          "the end of the pause", Duration.ofSeconds(16), () -> !poolers.isPaused(standby));
      assertThat(load.finish().errors()).isEmpty();
    }
  }

  @Test
  void anOperatorsPauseStays() {
    poolers.console(standby, "PAUSE");
    assertThat(pooled.switchOver(leader).body()).matches("Successfully switched over to \"node.\"");
    var next = pooled.ready();
    assertThat(poolers.isPaused(standby)).isTrue();
    assertThat(standby.stateDir().resolve("control/pgbouncer-hold")).doesNotExist();
    assertThat(poolers.console(standby, "SHOW DATABASES"))
        .contains("|%d|".formatted(next.place().postgresPort()));
    poolers.console(standby, "RESUME");
  }

  @Test
  void aPgBouncerThatIsDownIsSkippedAndNamed() {
    poolers.kill(standby);
    cluster.await(
        "the problem in /cluster",
        TestCluster.TIMEOUT,
        () -> leader.rest().get("/cluster").body().contains("could not control PgBouncer"));
    assertThat(standby.rest().get("/pgbouncer").status()).isEqualTo(503);
    assertThat(pooled.switchOver(leader).body())
        .endsWith("; no PgBouncer was paused on " + standby);
  }

  @Test
  void aPgBouncerThatRestartsDuringThePauseFindsTheNewPrimary() throws SQLException {
    var report = inTransaction();
    var answer = CompletableFuture.supplyAsync(() -> pooled.switchOver(leader));
    cluster.await("the pause", TestCluster.TIMEOUT, () -> poolers.isPaused(standby));
    poolers.kill(standby);
    report.abort();
    poolers.startAll();
    assertThat(answer.join().status()).isEqualTo(200);
    var next = pooled.ready();
    try (var link = poolers.target(standby).connect()) {
      assertThat(link.ask("SELECT inet_server_port()")).isEqualTo("" + next.place().postgresPort());
    }
  }
}
