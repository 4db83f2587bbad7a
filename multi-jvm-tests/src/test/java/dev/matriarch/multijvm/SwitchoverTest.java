package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.ReportedFailover;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Switchovers and manual failovers, in synchronous mode and under write load. */
@Tag("operations")
class SwitchoverTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final String ADMIN_SHUTDOWN = "57P01";

  private static final TestCluster CLUSTER = TestCluster.inQuorumMode("switchover", 3);

  @BeforeEach
  void startWhatIsDown() {
    CLUSTER.startAll();
    CLUSTER.awaitQuorum(CLUSTER.awaitHealthy(), 2);
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Test
  void theCandidateLeadsNothingIsLostAndTheOldPrimaryStreamsFromIt() throws Exception {
    try (var trial = Trial.on(CLUSTER);
        var client = CLUSTER.leader().connect()) {
      var old = CLUSTER.leader();
      var timeline = CLUSTER.timeline();
      var candidate = CLUSTER.others(old).getFirst();
      var third = CLUSTER.others(old).getLast();
      var asked = System.nanoTime();
      // A standby forwards the request to the leader.
      var answer =
          third
              .rest()
              .post(
                  "/switchover",
                  "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(old, candidate),
                  ANSWER);
      assertThat(answer.body()).isEqualTo("Successfully switched over to \"%s\"", candidate);
      assertThat(answer.status()).isEqualTo(200);
      assertThat(candidate.rest().isPrimary()).isTrue();
      assertThat(stateOfNextCall(client)).isEqualTo(ADMIN_SHUTDOWN);
      CLUSTER.await(
          "a row written to " + candidate,
          Duration.ofSeconds(20),
          () -> trial.writes().firstSince(List.of(candidate), asked).isPresent());
      var last = trial.writes().lastOf(old).orElseThrow();
      var first = trial.writes().firstSince(List.of(candidate), asked).orElseThrow();
      System.out.printf(
          "switchover: asked to last row %d ms, without a writable primary %d ms%n",
          TimeUnit.NANOSECONDS.toMillis(last.acknowledged() - asked),
          TimeUnit.NANOSECONDS.toMillis(first.acknowledged() - last.acknowledged()));
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(candidate);
      assertThat(CLUSTER.timeline()).isEqualTo(timeline + 1);
      assertThat(old.query("SELECT pg_is_in_recovery()")).containsExactly("t");
      // PostgreSQL starts the launcher once it is a primary.
      assertThat(
              candidate.query(
                  """
                  SELECT sender.backend_start < launcher.backend_start
                  FROM pg_stat_replication sender, pg_stat_activity launcher
                  WHERE sender.application_name LIKE '%s%%' AND launcher.backend_type = 'autovacuum launcher'\
                  """
                      .formatted(third)))
          .as("the third one followed it before it led")
          .containsExactly("t");
      var told = ReportedFailover.of(CLUSTER, "hand-over", old, candidate);
      assertThat(told.path("cause").asText())
          .isEqualTo("the leader handed over: an operator asked for it");
      assertThat(told.path("phases_ms").properties())
          .extracting(Map.Entry::getKey)
          .as("%s", told)
          .contains("stopped", "suspected", "fenced", "chosen", "promoted", "attached");
    }
  }

  /** The checkpoint outlasts the answer of the REST API. */
  @Test
  void theCommandWaitsForALongCheckpointWhileClientsWrite() {
    var old = CLUSTER.leader();
    var checkpointer =
        Long.parseLong(
            old.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                .getFirst());
    OsProcess.signal("STOP", checkpointer);
    try (var command =
        old.terminal("switchover", "--force")
            .start(CLUSTER.logs().resolve("long-checkpoint.log"))) {
      try {
        CLUSTER.await(
            "the command's report of the checkpoint",
            TestCluster.TIMEOUT,
            () ->
                command.log().tail(5).contains("is waiting for a checkpoint")
                    || !command.isAlive());
        old.execute("CREATE TABLE during_checkpoint ()");
      } finally {
        OsProcess.signal("CONT", checkpointer);
      }

      assertThat(command.awaitExit(ANSWER)).as(command.log().tail(20)).isZero();
      assertThat(command.log().tail(30)).contains("Successfully switched over");
    }
    assertThat(CLUSTER.awaitHealthy()).isNotEqualTo(old);
  }

  /**
   * Polls as a load balancer does, while about 8 MB per second are written and promptly replicated.
   */
  @Test
  void aStandbyThatKeepsUpKeepsItsReadersWhileThePrimaryWrites() throws Exception {
    var primary = CLUSTER.leader();
    var standby = CLUSTER.others(primary).getFirst();
    var keptUp = 0;
    try (var writer = primary.connect();
        var reader = standby.connect()) {
      for (var i = 0; i < 200; i++) {
        position(writer, "pg_logical_emit_message(true, 'test', repeat('x', 100000))");
        var replayedBefore = position(reader, "pg_last_wal_replay_lsn()");
        var check = i % 2 == 0 ? "/replica?lag=1MB" : "/readiness?lag=1MB";
        var answer = standby.rest().get(check);
        if (position(writer, "pg_current_wal_insert_lsn()") - replayedBefore <= 1 << 20) {
          assertThat(answer.status()).as("%s after %d MB", check, i / 10).isEqualTo(200);
          keptUp++;
        }
      }
    }
    assertThat(keptUp).isPositive();
  }

  private static long position(Connection connection, String function) throws SQLException {
    try (var statement = connection.createStatement();
        var row = statement.executeQuery("SELECT %s - '0/0'::pg_lsn".formatted(function))) {
      row.next();
      return row.getLong(1);
    }
  }

  @Test
  void anInvalidRequestIsRefusedAndInterruptsNoSession() {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      var other = CLUSTER.others(leader).getFirst();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      var wrong =
          leader.rest().post("/switchover", "{\"leader\": \"%s\"}".formatted(other), ANSWER);
      assertThat(wrong.status()).isEqualTo(412);
      assertThat(wrong.body()).isEqualTo("leader name does not match");
      var unknown = other.rest().post("/failover", "{\"candidate\": \"nobody\"}", ANSWER);
      assertThat(unknown.status()).isEqualTo(412);
      assertThat(unknown.body()).isEqualTo("candidate does not exists");
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(trial.writes().firstOfLaterSession(session)).isEmpty();
    }
  }

  @Test
  void theCommandDoesTheSame() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getLast();
      var said = old.operate("switchover", "--candidate", candidate.name(), "--force");
      assertThat(said).contains("Successfully switched over to \"%s\"".formatted(candidate));
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(candidate);
    }
  }

  @Test
  void aManualFailoverReplacesAHealthyLeader() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      var answer =
          old.rest().post("/failover", "{\"candidate\": \"%s\"}".formatted(candidate), ANSWER);
      assertThat(answer.body()).isEqualTo("Successfully failed over to \"%s\"", candidate);
      assertThat(answer.status()).isEqualTo(200);
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(candidate);
    }
  }

  /** One holder of the newest commits is dead, and the other one has lost its data. */
  @Test
  void aForcedFailoverPromotesAnIneligibleNodeAndRecordsThePossibleLoss() throws Exception {
    var dead = CLUSTER.leader();
    var emptied = CLUSTER.others(dead).getFirst();
    var behind = CLUSTER.others(dead).getLast();
    behind.crash();
    CLUSTER.awaitQuorum(dead, 1);
    dead.execute("CREATE TABLE newest AS SELECT 1 AS x");
    emptied.crash();
    dead.crash();
    Files.move(emptied.dataDir(), emptied.folder().resolve("data.away"));
    var living = List.of(emptied, behind);
    living.forEach(JvmNode::start);
    CLUSTER.await("one Pekko cluster of two", TestCluster.TIMEOUT, () -> CLUSTER.isJoined(living));
    Await.holdsFor(Duration.ofSeconds(3), () -> CLUSTER.primary(living).isEmpty(), CLUSTER::state);

    var said = behind.operate("failover", "--candidate", behind.name(), "--force");
    assertThat(said).contains("Successfully failed over to \"%s\"".formatted(behind));
    assertThat(CLUSTER.awaitHealthy(living)).isEqualTo(behind);
    assertThat(behind.query("SELECT to_regclass('newest')")).containsExactly((String) null);
    assertThat(lastOfHistory(behind)).contains("forced, commits may be lost: manual failover");

    dead.start();
    assertThat(CLUSTER.awaitHealthy()).isEqualTo(behind);
    assertThat(dead.query("SELECT to_regclass('newest')")).containsExactly((String) null);
  }

  private static String lastOfHistory(JvmNode node) throws IOException {
    var history = node.rest().json("/history").orElseThrow();
    return history.get(history.size() - 1).toString();
  }

  private static String stateOfNextCall(Connection client) {
    try (var statement = client.createStatement()) {
      statement.execute("SELECT 1");
      return "none";
    } catch (SQLException e) {
      return String.valueOf(e.getSQLState());
    }
  }
}
