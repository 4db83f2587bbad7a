package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Backlog;
import dev.matriarch.multijvm.trial.Trial;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** The number and choice of synchronous standbys with {@code synchronous_mode: on}. */
@Tag("failover")
class SynchronousTagsTest {
  private static final String ROLE = "sync_standby";

  /**
   * These two total less than a second, after which an unresponsive standby leaves the synchronous
   * set.
   */
  private static final Duration FROZEN_MAX = Duration.ofMillis(600);

  private static final Duration FROZEN_STILL = Duration.ofMillis(200);

  /** Longer than any change of the set takes. */
  private static final Duration LONG = Duration.ofSeconds(3);

  private static final long LAG_MAX = 1 << 20;

  /**
   * The throttled link needs more than {@link #LONG} for this much WAL, even if the other standby
   * stalls.
   */
  private static final long BACKLOG = 14 * LAG_MAX;

  @Test
  void commitsWaitForBothOfTwoAndNeverForOneThatMustNotBeSynchronous() throws Exception {
    var settings =
        ClusterSettings.small(Duration.ofSeconds(5))
            .with("synchronous_mode", "on")
            .with("synchronous_node_count", "2");
    try (var cluster = TestCluster.onLoopback("synchronous-count", 3, settings)) {
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var leader = cluster.leader();
        var both = cluster.others(leader);
        awaitSet(cluster, leader, both);
        for (var standby : both) {
          assertCommitsWaitFor(leader, standby);
        }
        // On a busy host the freeze may last longer; the standby then leaves the set and rejoins.
        awaitSet(cluster, leader, both);
        var never = both.getFirst();
        var other = both.getLast();
        var mark = never.logMark();
        never.stop(TestCluster.TIMEOUT);
        assertThat(never.logSince(mark))
            .anyMatch(it -> it.contains("this member is no longer a synchronous standby"));
        never.setTags(Map.of("nosync", "true"));
        never.start();
        assertThat(cluster.awaitHealthy()).isEqualTo(leader);
        awaitSet(cluster, leader, List.of(other));
        other.stop(TestCluster.TIMEOUT);
        awaitSet(cluster, leader, List.of());
        var alone = System.nanoTime();
        Await.holdsFor(
            LONG,
            () ->
                synchronous(leader).isEmpty()
                    && cluster.withRole(leader, ROLE).isEmpty()
                    && streams(leader, never),
            cluster::state);
        assertThat(trial.writes().firstSince(List.of(leader), alone)).isPresent();
        other.start();
        trial.verify();
        awaitSet(cluster, leader, List.of(other));
      }
    }
  }

  @Test
  void aNewPrimaryWaitsForAStandbyThatIsCatchingUp() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    var settings =
        ClusterSettings.small(Duration.ofSeconds(5))
            .with("synchronous_mode", "on")
            .with("synchronous_catchup_timeout", "120");
    try (var cluster = TestCluster.onVirtualNetwork("synchronous-catch-up", 3, settings)) {
      for (var node : cluster.nodes()) {
        node.setTags(Map.of("sync_priority", Integer.toString(cluster.number(node))));
      }
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var old = cluster.leader();
        var next = cluster.others(old).getLast();
        var slow = cluster.others(old).getFirst();
        awaitSet(cluster, old, List.of(next));
        cluster.network().throttle(cluster.number(slow));
        var end =
            old.query(
                "SELECT pg_logical_emit_message(true, 'trial', repeat('x', %d)) - '0/0'"
                    .formatted(BACKLOG / 2));
        var died = System.nanoTime();

        old.crash();

        cluster.await(
            "a commit on " + next,
            TestCluster.TIMEOUT,
            () -> trial.writes().firstSince(List.of(next), died).isPresent());
        assertThat(flushed(next, slow)).isGreaterThan(Long.parseLong(end.getFirst()));
        assertThat(synchronous(next)).containsExactly(slow.name());
      }
    }
  }

  /** After a restart, an overflowed snapshot keeps a standby from accepting any connection. */
  @Test
  void walIsFetchedFromANofailoverStandbyThatAcceptsNoConnections() throws Exception {
    var settings = ClusterSettings.small(Duration.ofSeconds(5)).with("synchronous_mode", "quorum");
    try (var cluster = TestCluster.onLoopback("synchronous-closed-source", 3, settings)) {
      var source = cluster.nodes().getLast();
      source.setTags(Map.of("nofailover", "true"));
      cluster.startAll();
      var old = cluster.awaitHealthy();
      var next = cluster.others(old).getFirst();
      next.stop(TestCluster.TIMEOUT);
      cluster.await(
          source + " is the only synchronous standby",
          TestCluster.TIMEOUT,
          () -> cluster.withRole(old, "quorum_standby").equals(List.of(source)));
      old.execute("CREATE TABLE t (n int)");
      try (var open = old.connect();
          var statement = open.createStatement()) {
        statement.execute("BEGIN;" + "SAVEPOINT s; INSERT INTO t VALUES (0);".repeat(100));
        old.execute("INSERT INTO t SELECT generate_series(1, 300000)");
        old.execute("CHECKPOINT");
        old.execute("INSERT INTO t VALUES (-1)");
        cluster.await(
            "replay",
            TestCluster.TIMEOUT,
            () -> source.tryQuery("SELECT 1 FROM t WHERE n = -1").isPresent());
        source.execute("CHECKPOINT");
        old.crash();
      }
      source.crash();
      var mark = next.logMark();
      source.start();
      next.start();
      cluster.await(
          "the promotion of " + next,
          TestCluster.TIMEOUT,
          () -> next.tryQuery("SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent());
      assertThat(next.logSince(mark)).anyMatch(it -> it.contains("fetching missing WAL"));
      assertThat(next.query("SELECT count(*) FROM t")).containsExactly("300001");
    }
  }

  /** Lag is the distance from the highest flush position of any standby. */
  @Test
  void theHigherPriorityIsSynchronousUnlessItIsTooFarBehind() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    var settings =
        ClusterSettings.small(Duration.ofSeconds(5))
            .with("synchronous_mode", "on")
            .with("maximum_lag_on_syncnode", Long.toString(LAG_MAX));
    try (var cluster = TestCluster.onVirtualNetwork("synchronous-priority", 3, settings)) {
      for (var node : cluster.nodes()) {
        node.setTags(Map.of("sync_priority", Integer.toString(cluster.number(node))));
      }
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var leader = cluster.leader();
        var preferred = cluster.others(leader).getLast();
        var other = cluster.others(leader).getFirst();
        awaitSet(cluster, leader, List.of(preferred));
        cluster.network().throttle(cluster.number(preferred));
        try (var _ = Backlog.of(leader, preferred, BACKLOG + 2 * LAG_MAX)) {
          cluster.await(
              "the backlog",
              TestCluster.TIMEOUT,
              () -> flushed(leader, other) - flushed(leader, preferred) > BACKLOG);
          awaitSet(cluster, leader, List.of(other));
          var behind = System.nanoTime();
          var answered = answer(leader, preferred);
          Await.holdsFor(
              LONG,
              () ->
                  cluster.withRole(leader, ROLE).equals(List.of(other))
                      && streams(leader, preferred),
              cluster::state);
          assertThat(answer(leader, preferred)).as("it is not silent").isNotEqualTo(answered);
          assertThat(trial.writes().firstSince(List.of(leader), behind)).isPresent();
        }
        cluster.network().unthrottle(cluster.number(preferred));
        awaitSet(cluster, leader, List.of(preferred));
        trial.verify();
        assertThat(cluster.leader()).isEqualTo(leader);
      }
    }
  }

  /** Waits until the leader, its PostgreSQL and the standbys all report this synchronous set. */
  private static void awaitSet(TestCluster cluster, JvmNode leader, List<JvmNode> set) {
    cluster.await(
        set + " as " + ROLE,
        TestCluster.TIMEOUT,
        () ->
            cluster.withRole(leader, ROLE).equals(set)
                && synchronous(leader).equals(names(set))
                && cluster.others(leader).stream()
                    .allMatch(it -> it.rest().get("/sync").ok() == set.contains(it)));
  }

  private static Set<String> names(List<JvmNode> nodes) {
    return nodes.stream().map(JvmNode::name).collect(Collectors.toCollection(TreeSet::new));
  }

  /** The synchronous standbys in {@code pg_stat_replication}. */
  private static Set<String> synchronous(JvmNode leader) {
    return new TreeSet<>(
        leader.query(
            "SELECT split_part(application_name, '_', 1) FROM pg_stat_replication"
                + " WHERE sync_state = 'sync'"));
  }

  private static boolean streams(JvmNode leader, JvmNode standby) {
    return replication(leader, standby, "state").equals(List.of("streaming"));
  }

  private static long flushed(JvmNode leader, JvmNode standby) {
    return Long.parseLong(replication(leader, standby, "flush_lsn - '0/0'").getFirst());
  }

  /** When the standby has sent its last answer, by its own clock. */
  private static List<String> answer(JvmNode leader, JvmNode standby) {
    return replication(leader, standby, "reply_time");
  }

  private static List<String> replication(JvmNode leader, JvmNode standby, String what) {
    return leader.query(
        "SELECT %s FROM pg_stat_replication WHERE split_part(application_name, '_', 1) = '%s'"
            .formatted(what, standby));
  }

  private static void assertCommitsWaitFor(JvmNode leader, JvmNode standby) throws Exception {
    var sender = Long.parseLong(replication(leader, standby, "pid").getFirst());
    try (var client = leader.connect();
        var statement = client.createStatement()) {
      var waiting =
          "SELECT wait_event FROM pg_stat_activity WHERE pid = %d"
              .formatted(client.unwrap(PGConnection.class).getBackendPID());
      OsProcess.signal("STOP", sender);
      var commit = CompletableFuture.runAsync(() -> commit(statement));
      try {
        BooleanSupplier waits = () -> leader.query(waiting).equals(List.of("SyncRep"));
        Await.until("a commit that waits for " + standby, FROZEN_MAX, waits);
        Await.holdsFor(FROZEN_STILL, waits, () -> "a commit that did not wait for " + standby);
      } finally {
        OsProcess.signal("CONT", sender);
      }
      commit.get(10, TimeUnit.SECONDS);
    }
  }

  private static void commit(Statement statement) {
    try {
      statement.execute("SELECT pg_logical_emit_message(true, 'trial', '')");
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
