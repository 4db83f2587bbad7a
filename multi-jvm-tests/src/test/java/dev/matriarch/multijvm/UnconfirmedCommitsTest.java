package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Commits wait because the standbys cannot reach the primary, and then it stops or crashes. Clients
 * that retry or read there must not find the rows before a standby has them.
 */
@Tag("failover")
class UnconfirmedCommitsTest {
  private static final int ROWS = 10;
  private static final String INSERT = "INSERT INTO t VALUES (%d) ON CONFLICT DO NOTHING";
  private static final String SESSIONS =
      "SELECT pid FROM pg_stat_activity WHERE query ~ '^(INSERT|TABLE)' AND %s";

  private static Optional<TestCluster> made = Optional.empty();

  private final TestCluster cluster = made.orElseThrow();

  @BeforeAll
  static void begin() {
    assumeTrue(Network.isPossible(), "needs network namespaces");
    var settings = TestCluster.quorumMode().with("synchronous_mode_strict", "true");
    made = Optional.of(TestCluster.onVirtualNetwork("unconfirmed-commits", 3, settings));
  }

  @AfterAll
  static void end() {
    made.ifPresent(TestCluster::close);
  }

  @Test
  void aBackendCrashes() throws SQLException {
    try (var scene = new Scene()) {
      OsProcess.signal("KILL", Long.parseLong(scene.sessions("wait_event = 'SyncRep'").getFirst()));
      scene.verify();
    }
  }

  @Test
  void thePostmasterIsKilled() throws SQLException {
    try (var scene = new Scene()) {
      scene.leader.killPostmaster();
      scene.verify();
    }
  }

  @Test
  void theLeaderIsRestarted() throws SQLException {
    try (var scene = new Scene()) {
      scene.leader.operate("restart", scene.leader.name(), "--force");
      scene.verify();
    }
  }

  /** This is also what the scripts do that stop a server whose agent is not running. */
  @Test
  void thePostmasterIsToldToShutDown() throws SQLException {
    try (var scene = new Scene()) {
      OsProcess.signal("INT", scene.leader.guarded().orElseThrow().postmaster());
      scene.verify();
    }
  }

  /** A switchover is refused in this state, but this command stops the primary in the same way. */
  @Test
  void theLeaderHandsOver() throws SQLException {
    try (var scene = new Scene()) {
      var mark = scene.leader.logMark();
      // Until the leader knows why no standby streams, it refuses this command too.
      scene.await(
          "the alarm",
          () -> scene.leader.rest().get("/cluster").body().contains("primary_unreachable"));
      var successor = cluster.others(scene.leader).getFirst().name();
      var _ = scene.leader.terminal("failover", "--candidate", successor, "--force").run();
      assertThat(scene.leader.logSince(mark)).anyMatch(it -> it.contains("stepping down"));
      scene.verify();
    }
  }

  @Test
  void theLeaderLosesItsMajorityAndIsElectedAgain() throws SQLException {
    try (var scene = new Scene()) {
      cluster.others(scene.leader).forEach(JvmNode::crash);
      scene.returnWithOneOther();
    }
  }

  @Test
  void allHostsFailAndTheLeaderIsElectedAgain() throws SQLException {
    try (var scene = new Scene()) {
      cluster.nodes().forEach(JvmNode::crash);
      scene.leader.start();
      scene.returnWithOneOther();
    }
  }

  /** A leader with waiting commits, and with clients that keep retrying and reading there. */
  private final class Scene implements AutoCloseable {
    private final JvmNode leader;
    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Set<String> shown = ConcurrentHashMap.newKeySet();
    private volatile String walEnd = "FFFFFFFF/0";
    private boolean isCut;

    Scene() throws SQLException {
      cluster.startAll();
      leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      leader.execute("DROP TABLE IF EXISTS t; CREATE TABLE t (n int PRIMARY KEY)");
      // A shutdown ends the newest sessions first.
      var retries = new ArrayList<Connection>();
      for (var row = 0; row < ROWS; row++) {
        retries.add(connect());
      }
      cluster.network().closePort(cluster.number(leader), leader.place().postgresPort());
      isCut = true;
      // The port drops only the replies, so WAL would still reach the standbys.
      leader.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
      await("no WAL sender", () -> leader.query("TABLE pg_stat_replication").isEmpty());
      for (var row = 0; row < ROWS; row++) {
        repeat(connect(), INSERT.formatted(row));
      }
      await("waiting commits", () -> sessions("wait_event = 'SyncRep'").size() == ROWS);
      walEnd = leader.query("SELECT pg_current_wal_flush_lsn()").getFirst();
      for (var row = 0; row < ROWS; row++) {
        repeat(retries.get(row), INSERT.formatted(row));
      }
      await("waiting retries", () -> sessions("wait_event_type = 'Lock'").size() == ROWS);
      repeat(connect(), "TABLE t");
    }

    List<String> sessions(String condition) {
      return leader.query(SESSIONS.formatted(condition));
    }

    /** The former leader has the most WAL, so it wins. Until then it runs as a standby. */
    void returnWithOneOther() {
      await("a reader that waits on the standby", () -> holdsClients("pg_is_in_recovery()"));
      cluster.others(leader).getFirst().start();
      verify();
    }

    /** The rows stay hidden, or the member follows another. Afterward the clients succeed. */
    void verify() {
      await(
          "clients that wait on the primary, or another primary",
          () ->
              holdsClients("NOT pg_is_in_recovery()")
                  || cluster.primary(cluster.others(leader)).isPresent());
      endClients();
      assertThat(shown).as("statements that found a row which no standby has").isEmpty();

      reconnect();
      cluster.startAll();
      var primary = cluster.awaitHealthy();
      cluster.awaitQuorum(primary, 2);
      primary.executeSlow(INSERT.formatted(0));
      assertThat(primary.query("SELECT n FROM t WHERE n = 0")).hasSize(1);
    }

    /** A candidate can fetch the WAL through the agents. */
    private boolean isCopied() {
      var hasAll = "SELECT 1 WHERE pg_last_wal_replay_lsn() >= '%s'".formatted(walEnd);
      return cluster.others(leader).stream().anyMatch(it -> it.tryQuery(hasAll).isPresent());
    }

    private boolean holdsClients(String condition) {
      return leader
          .tryQuery(SESSIONS.formatted("wait_event_type = 'Extension' AND " + condition))
          .isPresent();
    }

    private void await(String what, BooleanSupplier condition) {
      cluster.await(what, TestCluster.TIMEOUT, () -> !shown.isEmpty() || condition.getAsBoolean());
      assertThat(shown).as("statements that found a row which no standby has").isEmpty();
    }

    private Connection connect() throws SQLException {
      var connection = leader.connect();
      connections.add(connection);
      connection.setNetworkTimeout(Runnable::run, (int) TestCluster.TIMEOUT.toMillis());
      return connection;
    }

    private void repeat(Connection first, String sql) {
      clients.execute(() -> {
        var connection = Optional.of(first);
        while (!clients.isShutdown()) {
          try (var open = connection.isPresent() ? connection.get() : connect();
              var statement = open.createStatement()) {
            var isFound = !statement.execute(sql) || statement.getResultSet().next();
            if (isFound && !isCopied()) {
              shown.add(sql);
            }
          } catch (SQLException _) {
            // The outcome is unknown, so the client tries again.
          }
          connection = Optional.empty();
          Await.pause(Duration.ofMillis(200));
        }
      });
    }

    private void endClients() {
      clients.shutdown();
      cluster.await(
          "the end of the clients",
          TestCluster.TIMEOUT,
          () -> {
            connections.forEach(Scene::abort);
            return clients.isTerminated();
          });
    }

    private static void abort(Connection connection) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    private void reconnect() {
      if (isCut) {
        isCut = false;
        cluster.network().openPorts(cluster.number(leader));
      }
    }

    @Override
    public void close() {
      endClients();
      reconnect();
    }
  }
}
