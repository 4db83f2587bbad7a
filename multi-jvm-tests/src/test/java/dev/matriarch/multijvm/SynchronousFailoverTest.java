package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.ReportedFailover;
import dev.matriarch.multijvm.trial.Trial;
import dev.matriarch.testkit.AcknowledgedRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Members of a synchronous cluster fail under write load. The lease is so long that waiting for its
 * expiry would exceed every limit here.
 */
@ParameterizedClass
@EnumSource(SynchronousFailoverTest.Mode.class)
@Tag("timing-cluster")
class SynchronousFailoverTest {
  private static final Duration LEASE = Duration.ofSeconds(20);

  /** The limit from the fault to a commit on another node. An idle machine needs one second. */
  private static final Duration FAIL_OVER_MAX = Duration.ofSeconds(5);

  private static final int FENCE_TIMEOUT_SECONDS = 2;

  /** Beyond {@code fence_timeout}, this is the time for stopping on a loaded machine. */
  private static final Duration CUT_OFF_MAX = Duration.ofSeconds(FENCE_TIMEOUT_SECONDS + 2);

  /** Shorter than the time after which an unresponsive standby leaves the synchronous set. */
  private static final Duration SENDERS_FROZEN_MAX = Duration.ofMillis(900);

  /**
   * How long a client keeps querying the old primary; long enough to show that it was not fenced.
   */
  private static final Duration STAY = CUT_OFF_MAX.multipliedBy(2);

  private static final String WAITING_COMMITS =
      "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

  private static final String OTHER_SESSIONS =
      "SELECT pid FROM pg_stat_activity"
          + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";

  private static Optional<TestCluster> made = Optional.empty();

  /** The {@code synchronous_mode}. */
  enum Mode {
    QUORUM("quorum", "quorum_standby", "/quorum", 2, Duration.ofSeconds(2)),
    ON("on", "sync_standby", "/sync", 1, Duration.ofSeconds(5));

    private final String yaml;
    private final String role;
    private final String check;
    private final int standbys;
    private final Duration stallMax;

    /**
     * Describes a mode.
     *
     * @param check the health check of a synchronous standby
     * @param standbys how many of the two standbys are synchronous
     * @param stallMax how long the loss of one may stall commits
     */
    Mode(String yaml, String role, String check, int standbys, Duration stallMax) {
      this.yaml = yaml;
      this.role = role;
      this.check = check;
      this.standbys = standbys;
      this.stallMax = stallMax;
    }
  }

  private final Mode mode;

  SynchronousFailoverTest(Mode mode) {
    this.mode = mode;
  }

  @BeforeParameterizedClassInvocation
  static void begin(Mode mode) {
    var settings =
        ClusterSettings.small(LEASE)
            .with("synchronous_mode", mode.yaml)
            .with("fence_timeout", String.valueOf(FENCE_TIMEOUT_SECONDS))
            .with("postgresql.parameters.max_wal_size", "1GB");
    made = Optional.of(TestCluster.onLoopback("synchronous-failover-" + mode.yaml, 3, settings));
  }

  @AfterParameterizedClassInvocation
  static void end() {
    made.ifPresent(TestCluster::close);
    made = Optional.empty();
  }

  @BeforeEach
  void startWhatIsDown() {
    cluster().startAll();
    awaitFullSet(cluster().awaitHealthy());
  }

  private static TestCluster cluster() {
    return made.orElseThrow();
  }

  @Test
  void aLostStandbyHoldsUpCommitsForMomentsAndTheOtherOneTakesItsPlace() {
    try (var trial = Trial.on(cluster())) {
      var leader = cluster().leader();
      var timeline = cluster().timeline();
      var set = set(leader);
      assertThat(set).as("members that commits wait for").hasSize(mode.standbys);
      var lost = set.getFirst();
      var left =
          cluster().others(leader).stream()
              .filter(it -> !it.equals(lost))
              .findFirst()
              .orElseThrow();
      var fault = System.nanoTime();
      lost.crash();
      var dead = System.nanoTime();
      awaitRow(trial, fault, List.of(leader), dead);
      await(
          trial,
          fault,
          left + " alone as " + mode.role,
          () -> set(leader).equals(List.of(left)) && left.rest().get(mode.check).ok());
      awaitRow(trial, fault, List.of(leader), System.nanoTime());
      var stall = trial.writes().longestGapSince(fault);
      report("a standby lost: longest time without an acknowledgement", stall);
      assertThat(stall).as(seen(trial, fault)).isLessThan(mode.stallMax);
      lost.start();
      trial.verify();
      assertThat(cluster().leader()).isEqualTo(leader);
      assertThat(cluster().timeline()).isEqualTo(timeline);
      awaitFullSet(leader);
    }
  }

  @Test
  void aLeaderWithoutItsAgentIsReplacedBeforeItsLeaseEndsAndItsClientsAreCutOff() throws Exception {
    awaitFenceTimeout(cluster().leader());
    try (var trial = Trial.on(cluster());
        var client = cluster().leader().connect()) {
      var old = cluster().leader();
      var timeline = cluster().timeline();
      var fault = System.nanoTime();
      var staying = CompletableFuture.supplyAsync(() -> lastAnswer(client));
      old.killAgent();
      var dead = System.nanoTime();
      var first = awaitRow(trial, fault, cluster().others(old), fault);
      var lastAnswer = staying.get(30, TimeUnit.SECONDS);
      await(trial, fault, "the end of PostgreSQL on " + old, () -> !old.isPostgresRunning());
      var lastRow = trial.writes().lastOf(old).orElseThrow().acknowledged();
      var took = Duration.ofNanos(first.acknowledged() - fault);
      report("the leader's agent lost: another node's first row", took);
      report("  the old primary's last row", Duration.ofNanos(lastRow - fault));
      report("  the old primary's last answer", Duration.ofNanos(lastAnswer - fault));
      var seen = seen(trial, fault);
      assertThat(took).as(seen).isLessThan(FAIL_OVER_MAX);
      assertThat(lastRow).as("PostgreSQL went on. " + seen).isGreaterThan(dead);
      assertThat(lastRow - fault).as(seen).isLessThan(CUT_OFF_MAX.toNanos());
      assertThat(lastAnswer - fault)
          .as("to a client that reads and stays, ns after the fault; writers: " + seen)
          .isLessThan(CUT_OFF_MAX.toNanos());
      old.start();
      trial.verify();
      assertThat(cluster().timeline()).isEqualTo(timeline + 1);
      awaitFullSet(cluster().leader());
    }
  }

  /** The leader dies with an unreplicated commit, which must not have been acknowledged. */
  @Test
  void aLeaderThatIsLostTakesNothingAlongThatWasAcknowledged() {
    try (var trial = Trial.on(cluster())) {
      var old = cluster().leader();
      var timeline = cluster().timeline();
      var frozen = freezeSenders(old);
      Await.until(
          "a commit that waits for a standby",
          SENDERS_FROZEN_MAX,
          () -> !old.query(WAITING_COMMITS).isEmpty(),
          () -> "no standby gets anything. " + seen(trial, frozen));
      var fault = System.nanoTime();
      old.crash();
      var first = awaitRow(trial, fault, cluster().others(old), fault);
      var took = Duration.ofNanos(first.acknowledged() - fault);
      report("the leader lost: another node's first row", took);
      assertThat(trial.writes().firstSince(List.of(old), frozen))
          .as("acknowledged while no standby got anything. " + seen(trial, frozen))
          .isEmpty();
      assertThat(took).as(seen(trial, fault)).isLessThan(FAIL_OVER_MAX);
      old.start();
      trial.verify();
      var next = cluster().leader();
      assertThat(next.name()).isEqualTo(first.node());
      assertThat(cluster().timeline()).isEqualTo(timeline + 1);
      awaitFullSet(next);
      var told = ReportedFailover.of(cluster(), "fail-over", old, next);
      assertThat(told.path("cause").asText()).startsWith("the leader is lost");
      // A winner that another candidate asked to campaign has no pre-vote phase.
      assertThat(told.path("phases_ms").properties())
          .extracting(Map.Entry::getKey)
          .as("%s", told)
          .contains("suspected", "fenced", "chosen", "promoted", "attached")
          .isSubsetOf(
              "suspected", "canvassed", "waited", "fenced", "chosen", "promoted", "attached");
      assertThat(Duration.ofMillis(told.path("until_writable_ms").asLong()))
          .as("%s", told)
          .isPositive()
          .isLessThan(FAIL_OVER_MAX);
    }
  }

  /**
   * With a single synchronous standby, a new leader's first commits would have to wait, so a
   * restart is faster.
   */
  @Test
  void aPrimaryWhoseServerHasEndedIsLeftToAnotherIfThatIsTheFasterWay() {
    try (var trial = Trial.on(cluster())) {
      var old = cluster().leader();
      var timeline = cluster().timeline();
      var handsOver = mode.standbys > 1;
      var fault = System.nanoTime();
      old.killPostmaster();
      var dead = System.nanoTime();
      var first = awaitRow(trial, fault, handsOver ? cluster().others(old) : List.of(old), dead);
      var took = Duration.ofNanos(first.acknowledged() - fault);
      report("PostgreSQL lost: the first row", took);
      assertThat(took).as(seen(trial, fault)).isLessThan(FAIL_OVER_MAX);
      trial.verify();
      assertThat(cluster().timeline()).isEqualTo(handsOver ? timeline + 1 : timeline);
      awaitFullSet(cluster().leader());
      if (handsOver) {
        // The others wait only briefly for the named successor. If another member wins, it reports
        // a lost leader instead of one that stepped down.
        assertThat(ReportedFailover.by(cluster().leader()).path("cause").asText())
            .startsWith("the leader ")
            .contains(": PostgreSQL is down");
      }
    }
  }

  /** PostgreSQL ends all its sessions when one of them was killed, and recovers by itself. */
  @Test
  void aPrimaryThatRecoversFromABackendCrashStaysTheLeader() {
    try (var trial = Trial.on(cluster())) {
      var leader = cluster().leader();
      var timeline = cluster().timeline();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      var fault = System.nanoTime();
      OsProcess.signal("KILL", Long.parseLong(leader.query(OTHER_SESSIONS).getFirst()));
      await(
          trial,
          fault,
          "a row of a new session",
          () -> trial.writes().firstOfLaterSession(session).isPresent());
      assertThat(trial.writes().firstOfLaterSession(session).orElseThrow().node())
          .isEqualTo(leader.name());
      trial.verify();
      assertThat(cluster().leader()).isEqualTo(leader);
      assertThat(cluster().timeline()).isEqualTo(timeline);
    }
  }

  /**
   * Waits until the leader reports the mode's number of synchronous standbys, and they confirm it.
   */
  private void awaitFullSet(JvmNode leader) {
    cluster()
        .await(
            "%d of the others as %s".formatted(mode.standbys, mode.role),
            TestCluster.TIMEOUT,
            () -> {
              var set = set(leader);
              return set.size() == mode.standbys
                  && set.equals(
                      cluster().others(leader).stream()
                          .filter(it -> it.rest().get(mode.check).ok())
                          .toList());
            });
  }

  /**
   * Waits until fence_timeout applies. A lease granted during the bootstrap, before synchronous
   * mode began, is not shortened.
   */
  private static void awaitFenceTimeout(JvmNode leader) {
    cluster()
        .await(
            "a lease no longer than fence_timeout",
            LEASE,
            () ->
                leader
                    .rest()
                    .metric("matriarch_lease_remaining_seconds")
                    .filter(it -> it > 0 && it <= FENCE_TIMEOUT_SECONDS)
                    .isPresent());
  }

  /** The synchronous standbys, as the leader reports them. */
  private List<JvmNode> set(JvmNode leader) {
    return cluster().withRole(leader, mode.role);
  }

  /** Freezes the primary's WAL senders, and returns a time by which they were frozen. */
  private static long freezeSenders(JvmNode primary) {
    var senders =
        LongStream.of(OsProcess.of(primary.dataDir()))
            .filter(pid -> OsProcess.title(pid).contains("walsender"))
            .toArray();
    assertThat(senders).hasSize(2);
    OsProcess.signal("STOP", senders);
    return System.nanoTime();
  }

  /** Queries over one connection as long as possible, and returns the time of the last response. */
  private static long lastAnswer(Connection client) {
    var begin = System.nanoTime();
    var last = begin;
    try (var statement = client.createStatement()) {
      while (last - begin < STAY.toNanos()) {
        statement.execute("SELECT 1");
        last = System.nanoTime();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    } catch (SQLException cutOff) {
      // The server has ended the session.
    }
    return last;
  }

  private static AcknowledgedRow awaitRow(
      Trial trial, long fault, List<JvmNode> nodes, long since) {
    await(
        trial,
        fault,
        "a row that one of %s acknowledges".formatted(nodes),
        () -> trial.writes().firstSince(nodes, since).isPresent());
    return trial.writes().firstSince(nodes, since).orElseThrow();
  }

  private static void await(Trial trial, long fault, String what, BooleanSupplier condition) {
    Await.until(
        what,
        LEASE.multipliedBy(2),
        condition,
        () -> seen(trial, fault) + System.lineSeparator() + cluster().state());
  }

  /** What the clients saw, for the message of a failure. */
  private static String seen(Trial trial, long fault) {
    var rows = trial.writes().rows();
    return cluster().nodes().stream()
        .map(node -> {
          var own = rows.stream().filter(it -> it.node().equals(node.name())).toList();
          return own.isEmpty()
              ? node + " acknowledged no row"
              : "%s acknowledged %d rows, the first %d ms and the last %d ms after the fault"
                  .formatted(
                      node,
                      own.size(),
                      millis(own.getFirst().acknowledged() - fault),
                      millis(own.getLast().acknowledged() - fault));
        })
        .collect(
            Collectors.joining(
                "; ",
                "",
                "; the longest time without an acknowledgement was %d ms"
                    .formatted(trial.writes().longestGapSince(fault).toMillis())));
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  private void report(String what, Duration took) {
    System.out.printf("%s: %s: %d ms%n", mode.yaml, what, took.toMillis());
  }
}
