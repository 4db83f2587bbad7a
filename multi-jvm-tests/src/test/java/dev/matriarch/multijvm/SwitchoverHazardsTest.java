package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import dev.matriarch.testkit.ClusterView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults during a switchover, in synchronous mode and under write load. */
@Tag("operations")
class SwitchoverHazardsTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);

  /** The longest write outage of a failed switchover on a loaded machine. */
  private static final Duration OUTAGE_MAX = Duration.ofSeconds(10);

  private static final String NOT_DRAINED = "not every standby or subscriber had received all WAL";
  private static final TestCluster CLUSTER =
      TestCluster.onLoopback(
          "switchover-hazards",
          3,
          TestCluster.quorumMode()
              .with("postgresql.parameters.wal_level", "logical")
              // The shutdown waits only for the consumer of a slot that the successor does not
              // have.
              .with("ignore_slots", "[{name: sub}]"));

  @BeforeEach
  void startWhatIsDown() {
    CLUSTER.startAll();
    CLUSTER.awaitQuorum(CLUSTER.awaitHealthy(), 2);
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  /** The candidate dies as the primary begins to stop, so it cannot take over. */
  @ParameterizedTest(name = "PostgreSQL dies as well: {0}")
  @ValueSource(booleans = {false, true})
  void aCandidateThatDiesLeavesTheOldPrimaryInCharge(boolean withPostgres) throws Exception {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      var mark = old.logMark();
      var answer = switchover(old, candidate);
      awaitLog(old, mark, "switchover: stepping down in favor of");
      if (withPostgres) {
        candidate.crash();
      } else {
        candidate.killAgent();
      }
      var killed = System.nanoTime();
      var outcome = answer.get(90, TimeUnit.SECONDS);
      assertThat(outcome.body()).startsWith("Switchover failed");
      assertThat(outcome.status()).isEqualTo(503);
      var took =
          CLUSTER.await(
              "a row after the failed switchover",
              OUTAGE_MAX,
              () ->
                  trial
                      .writes()
                      .firstSince(CLUSTER.others(candidate), killed + TimeUnit.SECONDS.toNanos(1))
                      .isPresent());
      System.out.printf("switchover to a dead candidate: %s, %s%n", outcome, took);
      assertThat(CLUSTER.leader()).isEqualTo(old);
      candidate.start();
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(old);
    }
  }

  @Test
  void aCandidateThatDoesNotAnswerIsNotHandedTo() throws Exception {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      var session = trial.writes().lastOf(old).orElseThrow().session();
      candidate.freezeAgent();
      try {
        Await.holdsFor(Duration.ofSeconds(1), old.rest()::isPrimary, CLUSTER::state);
        // A switchover is refused by then: the candidate is not synchronous any more.
        var outcome =
            old.rest().post("/failover", "{\"candidate\": \"%s\"}".formatted(candidate), ANSWER);
        assertThat(outcome.body())
            .isEqualTo("Failover failed: %s is unreachable; %s remains the leader", candidate, old);
        assertThat(outcome.status()).isEqualTo(503);
      } finally {
        candidate.thawAgent();
      }
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(old);
      assertThat(trial.writes().firstOfLaterSession(session)).isEmpty();
    }
  }

  /**
   * The candidate has left the synchronous set because its PostgreSQL is down, and its agent cannot
   * restart it.
   */
  @Test
  void aCandidateOutsideOfTheSetIsRefused() throws Exception {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      candidate.freezeAgent();
      try {
        candidate.killPostmaster();
        CLUSTER.awaitQuorum(old, 1);
        var outcome = switchover(old, candidate).get(90, TimeUnit.SECONDS);
        assertThat(outcome.body()).isEqualTo("candidate name does not match with sync_standby");
        assertThat(outcome.status()).isEqualTo(412);
      } finally {
        candidate.thawAgent();
      }
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(old);
    }
  }

  @Tag("timing-cluster")
  @Test
  void aStandbyWhoseWalReceiverHangsDoesNotHoldItUp() throws Exception {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      var hangs = CLUSTER.others(old).getLast();
      var receiver = Long.parseLong(hangs.query("SELECT pid FROM pg_stat_wal_receiver").getFirst());
      var mark = old.logMark();
      OsProcess.signal("STOP", receiver);
      try {
        var first = switchover(old, candidate);
        awaitLog(old, mark, "switchover: stepping down in favor of");
        var second = ask(old, candidate);
        assertThat(second.status()).as(second.body()).isEqualTo(409);
        assertThat(second.body()).startsWith("another switchover is in progress");
        succeeds(trial, first, old, candidate, mark);
      } finally {
        if (OsProcess.isAlive(receiver)) {
          OsProcess.signal("CONT", receiver);
        }
      }
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(candidate);
    }
  }

  @Tag("timing-cluster")
  @Test
  void aLogicalSubscriberThatHangsDoesNotHoldItUp() throws Exception {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var candidate = CLUSTER.others(old).getFirst();
      var mark = old.logMark();
      var subscriber = subscriber(old);
      try {
        OsProcess.signal("STOP", subscriber.pid());
        // More WAL than the socket buffers hold, so the WAL sender blocks. Autovacuum is off,
        // because its WAL would briefly make the candidate lag.
        old.execute("CREATE TABLE much (x text) WITH (autovacuum_enabled = false)");
        // In batches, because the connections of the test kit are meant for short statements.
        for (var batch = 0; batch < 20; batch++) {
          old.execute("INSERT INTO much SELECT repeat('x', 1000) FROM generate_series(1, 1000)");
        }
        var end = old.query("SELECT pg_current_wal_lsn()").getFirst();
        CLUSTER.await(
            "a candidate that has it all",
            TestCluster.TIMEOUT,
            () -> isKnownToHave(old, candidate, end));
        succeeds(trial, switchover(old, candidate), old, candidate, mark);
      } finally {
        subscriber.destroyForcibly();
      }
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(candidate);
    }
  }

  /**
   * Whether the leader knows that the standby has this position. A lagging standby is not a
   * candidate.
   */
  private static boolean isKnownToHave(JvmNode leader, JvmNode standby, String lsn) {
    return TestCluster.view(leader)
        .flatMap(it -> it.member(standby.name()))
        .map(ClusterView.Member::lsn)
        .filter(it -> it.contains("/"))
        .map(it -> leader.query("SELECT '%s'::pg_lsn >= '%s'".formatted(it, lsn)))
        .filter(List.of("t")::equals)
        .isPresent();
  }

  private static void succeeds(
      Trial trial, CompletableFuture<Rest.Answer> answer, JvmNode old, JvmNode candidate, int mark)
      throws Exception {
    var outcome = answer.get(90, TimeUnit.SECONDS);
    assertThat(outcome.body()).isEqualTo("Successfully switched over to \"%s\"", candidate);
    var last = trial.writes().lastOf(old).orElseThrow().acknowledged();
    CLUSTER.await(
        "a row written to " + candidate,
        OUTAGE_MAX,
        () -> trial.writes().firstSince(List.of(candidate), last).isPresent());
    var first = trial.writes().firstSince(List.of(candidate), last).orElseThrow();
    var outage = Duration.ofNanos(first.acknowledged() - last);
    System.out.printf(
        "switchover beside one that hangs: %d ms without a primary%n", outage.toMillis());
    assertThat(outage).isLessThan(OUTAGE_MAX);
    // The lease is released before the server has exited.
    awaitLog(old, mark, "shutdown completed");
    assertThat(old.logSince(mark)).anyMatch(it -> it.contains(NOT_DRAINED));
  }

  private static Process subscriber(JvmNode node) throws IOException {
    node.query("SELECT pg_create_logical_replication_slot('sub', 'test_decoding')::text");
    var builder =
        new ProcessBuilder(
                PostgresPrograms.usual().path("pg_recvlogical"),
                "--dbname=host=%s port=%d user=postgres dbname=postgres"
                    .formatted(node.place().host(), node.place().postgresPort()),
                "--slot=sub",
                "--start",
                "--file=-")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("PGPASSWORD", NodeFile.PASSWORD);
    var process = builder.start();
    CLUSTER.await(
        "the subscriber",
        Duration.ofSeconds(20),
        () ->
            node.query("SELECT slot_name FROM pg_replication_slots WHERE active").contains("sub"));
    return process;
  }

  private static CompletableFuture<Rest.Answer> switchover(JvmNode leader, JvmNode candidate) {
    return CompletableFuture.supplyAsync(() -> ask(leader, candidate));
  }

  private static Rest.Answer ask(JvmNode leader, JvmNode candidate) {
    return leader
        .rest()
        .post(
            "/switchover",
            "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, candidate),
            ANSWER);
  }

  private static void awaitLog(JvmNode node, int mark, String text) {
    CLUSTER.await(
        text,
        Duration.ofSeconds(20),
        () -> node.logSince(mark).stream().anyMatch(it -> it.contains(text)));
  }
}
