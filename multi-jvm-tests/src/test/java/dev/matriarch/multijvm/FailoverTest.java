package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader's PostgreSQL or agent crashes, hangs or is stopped cleanly, or all members fail. */
@Tag("failover")
class FailoverTest {
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration ONE_CLUSTER = Duration.ofSeconds(10);

  /** Longer than a lease. */
  private static final Duration ALONE = Duration.ofSeconds(8);

  private static final Duration PAUSE = Duration.ofSeconds(4);
  private static final TestCluster CLUSTER = TestCluster.onLoopback("failover", 3);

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
  void aKilledPostgresStartsAgainOnTheLeaderWithoutANewTimeline() {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      var timeline = CLUSTER.timeline();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      var killed = System.nanoTime();
      leader.killPostmaster();
      CLUSTER.await(
          "a row of a new session",
          Duration.ofSeconds(20),
          () -> trial.writes().firstOfLaterSession(session).isPresent());
      var first = trial.writes().firstOfLaterSession(session).orElseThrow();
      report("PostgreSQL killed to first row", first.acknowledged() - killed);
      assertThat(first.node()).isEqualTo(leader.name());
      // The benchmark measures the speed. This only rules out a failover, which takes over a lease.
      assertThat(Duration.ofNanos(first.acknowledged() - killed)).isLessThan(TTL);
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(CLUSTER.timeline()).isEqualTo(timeline);
    }
  }

  @Test
  void aPostgresThatDiesAgainAndAgainCostsItsNodeTheLeadership() {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      trial.writes().expectLossOf(leader);
      CLUSTER.await(
          "another leader than " + leader,
          Duration.ofSeconds(60),
          () -> {
            if (leader.rest().isPrimary()) {
              leader.guarded().ifPresent(it -> OsProcess.signal("KILL", it.postmaster()));
            }
            return CLUSTER.primary(CLUSTER.others(leader)).isPresent();
          });
      trial.verify();
    }
  }

  @Tag("timing-cluster")
  @Test
  void anAgentThatIsStoppedStopsPostgresAndHandsTheLeadershipOver() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var asked = System.nanoTime();
      var status = old.stop(Duration.ofSeconds(30));
      report("SIGTERM to the end of the agent", System.nanoTime() - asked);
      assertThat(status).isZero();
      assertThat(old.isPostgresRunning()).isFalse();
      CLUSTER.await(
          "a row written to another node",
          Duration.ofSeconds(20),
          () -> trial.writes().firstSince(CLUSTER.others(old), asked).isPresent());
      var last = trial.writes().lastOf(old).orElseThrow();
      var first = trial.writes().firstSince(CLUSTER.others(old), asked).orElseThrow();
      report("without a writable primary", first.acknowledged() - last.acknowledged());
      old.start();
      trial.verify();
      // The other phases depend on CPU speed.
      var all = CLUSTER.leader().rest().json("/failovers").orElseThrow();
      var phases = all.get(all.size() - 1).get("phases_ms");
      assertThat(phases.get("suspected").asLong() + phases.path("waited").asLong())
          .as("no wait for the lease: %s", phases)
          .isLessThan(TTL.dividedBy(2).toMillis());
    }
  }

  @Test
  void theGuardianOfAKilledAgentStopsPostgresBeforeAnotherNodeIsPrimary() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      trial.writes().expectLossOf(old);
      var killed = System.nanoTime();
      old.killAgent();
      awaitSuccessor(trial, old, killed);
      assertThat(old.isPostgresRunning()).isFalse();
      old.start();
      trial.verify();
    }
  }

  @Test
  void aFrozenAgentsPostgresIsStoppedAndTheThawedAgentDoesNotLeadBesideItsSuccessor() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      trial.writes().expectLossOf(old);
      var frozen = System.nanoTime();
      old.freezeAgent();
      var next = awaitSuccessor(trial, old, frozen);
      assertThat(old.isPostgresRunning()).isFalse();
      old.thawAgent();
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(next);
    }
  }

  @Tag("timing-cluster")
  @Test
  void anAgentThatIsFrozenForMomentsKeepsItsLeadership() {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      var timeline = CLUSTER.timeline();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      leader.freezeAgent();
      Await.holdsFor(Duration.ofSeconds(2), leader::isAgentAlive, () -> "the agent has ended");
      leader.thawAgent();
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(CLUSTER.timeline()).isEqualTo(timeline);
      assertThat(trial.writes().firstOfLaterSession(session)).as("new connections").isEmpty();
    }
  }

  @Tag("timing-cluster")
  @Test
  void aKilledGuardianIsReplacedAndPostgresKeepsRunning() {
    replacesTheGuardianAfter("KILL", Duration.ofSeconds(2));
  }

  @Tag("timing-cluster")
  @Test
  void aFrozenGuardianIsReplacedAndPostgresKeepsRunning() {
    replacesTheGuardianAfter("STOP", Duration.ofSeconds(4));
  }

  private static void replacesTheGuardianAfter(String signal, Duration within) {
    try (var trial = Trial.on(CLUSTER)) {
      var leader = CLUSTER.leader();
      var before = leader.guarded().orElseThrow();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      var sent = System.nanoTime();
      leader.signalGuardian(signal);
      CLUSTER.await(
          "another guardian",
          within,
          () -> leader.guarded().filter(it -> it.guardian() != before.guardian()).isPresent());
      System.out.printf(
          "guardian after SIG%s: another one after %d ms%n",
          signal, (System.nanoTime() - sent) / 1_000_000);
      trial.verify();
      assertThat(OsProcess.isAlive(before.guardian())).isFalse();
      assertThat(leader.guarded().orElseThrow().postmaster()).isEqualTo(before.postmaster());
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(trial.writes().firstOfLaterSession(session)).as("new connections").isEmpty();
    }
  }

  @Test
  void anAgentThatHardlyGetsToRunLeavesNoSecondPrimary() throws InterruptedException {
    try (var trial = Trial.on(CLUSTER);
        var clock = Executors.newSingleThreadScheduledExecutor()) {
      var old = CLUSTER.leader();
      trial.writes().expectLossOf(old);
      var turns = new AtomicInteger();
      var starving =
          clock.scheduleWithFixedDelay(
              () -> {
                old.thawAgent();
                old.freezeAgent();
                turns.incrementAndGet();
              },
              0,
              900,
              TimeUnit.MILLISECONDS);
      CLUSTER.await("a dozen turns", Duration.ofSeconds(30), () -> turns.get() >= 12);
      starving.cancel(false);
      clock.shutdown();
      assertThat(clock.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
      old.thawAgent();
      trial.verify();
    }
  }

  @Tag("timing-cluster")
  @Test
  void afterAPowerFailureOfAllTheyAreOneCluster() {
    CLUSTER.awaitHealthy();
    var before = CLUSTER.timeline();
    CLUSTER.nodes().forEach(JvmNode::crash);
    CLUSTER.startAll();
    awaitJoined();
    CLUSTER.awaitHealthy();
    assertThat(CLUSTER.timeline()).isBetween(before, before + 1);
  }

  /** The others start one by one. The first by name, which could form a new cluster, comes last. */
  @Tag("timing-cluster")
  @Test
  void aNodeThatStartsAloneNeitherLeadsNorMakesAClusterOfItsOwn() {
    var alone = CLUSTER.node(3);
    lead(alone);
    var before = CLUSTER.timeline();
    CLUSTER.nodes().forEach(JvmNode::crash);
    alone.start();
    CLUSTER.await(
        "the agent's REST API", Duration.ofSeconds(20), () -> alone.rest().self().isPresent());
    Await.holdsFor(
        ALONE,
        () ->
            !alone.rest().isPrimary()
                && alone.rest().metric("matriarch_members_joined").orElse(0.0) == 0,
        CLUSTER::state);
    var second = CLUSTER.node(2);
    second.start();
    Await.holdsFor(PAUSE, second::isAgentAlive, () -> second.logTail(40));
    CLUSTER.node(1).start();
    awaitJoined();
    CLUSTER.awaitHealthy();
    assertThat(CLUSTER.timeline()).isBetween(before, before + 1);
  }

  private static void lead(JvmNode node) {
    var leader = CLUSTER.awaitHealthy();
    if (!leader.equals(node)) {
      var wish = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, node);
      // After repeated PostgreSQL crashes, a node is not a candidate for one lease plus 5 s.
      CLUSTER.await(
          "a switchover to " + node,
          TTL.plusSeconds(20),
          () -> leader.rest().post("/switchover", wish, TestCluster.TIMEOUT).ok());
      assertThat(CLUSTER.awaitHealthy()).isEqualTo(node);
    }
  }

  /**
   * Limits the time from when all agents respond. Their start is not measured: it takes up to 25 s
   * of CPU time, and agents that are ready, also those of other tests, have priority over it.
   */
  private static void awaitJoined() {
    CLUSTER.await(
        "the REST API of all",
        TestCluster.TIMEOUT,
        () -> CLUSTER.nodes().stream().allMatch(it -> it.rest().self().isPresent()));
    var took =
        CLUSTER.await("one Pekko cluster", ONE_CLUSTER, () -> CLUSTER.isJoined(CLUSTER.nodes()));
    System.out.printf("one Pekko cluster %d ms after all answered%n", took.toMillis());
  }

  /**
   * Waits until another node accepts writes, and checks that the old primary's writes ended before
   * that.
   */
  private static JvmNode awaitSuccessor(Trial trial, JvmNode old, long lost) {
    var next = CLUSTER.awaitPrimary(CLUSTER.others(old), Duration.ofSeconds(30));
    CLUSTER.await(
        "a row written to " + next,
        Duration.ofSeconds(10),
        () -> trial.writes().firstSince(List.of(next), lost).isPresent());
    var last = trial.writes().lastOf(old).orElseThrow();
    var first = trial.writes().firstSince(List.of(next), lost).orElseThrow();
    assertThat(last.acknowledged()).as("PostgreSQL ran on within its lease").isGreaterThan(lost);
    assertThat(first.begun())
        .as("the first row of the new primary")
        .isGreaterThan(last.acknowledged());
    System.out.printf(
        "agent lost: the old primary wrote for %d ms more, the new one after %d ms%n",
        (last.acknowledged() - lost) / 1_000_000, (first.acknowledged() - lost) / 1_000_000);
    return next;
  }

  private static void report(String what, long nanos) {
    System.out.printf("%s: %d ms%n", what, nanos / 1_000_000);
  }
}
