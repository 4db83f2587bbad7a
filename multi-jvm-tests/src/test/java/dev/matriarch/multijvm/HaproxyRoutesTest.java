package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shipped HAProxy configuration in front of real agents and servers. */
@Tag("clients")
class HaproxyRoutesTest {
  private static final int REPLICAS = 5001;
  private static final int READ = 5003;
  private static final Duration LAG_LIMIT = Duration.ofSeconds(60);
  private static final String PARAMETERS = "  parameters:\n    unix_socket_directories";
  private static final String DELAYED =
      "  parameters:\n    recovery_min_apply_delay: 1h\n    unix_socket_directories";

  private static TestCluster cluster;
  private static Router router;

  @BeforeAll
  static void start() {
    cluster = TestCluster.onVirtualNetwork("haproxy-routes", 3, TestCluster.quorumMode());
    cluster.startAll();
    cluster.awaitHealthy();
    router = Router.start(cluster);
  }

  @AfterAll
  static void stop() {
    try (var _ = cluster) {
      router.close();
    }
  }

  @Test
  void noLoginFailsDuringPlannedWork() throws SQLException {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var candidate = cluster.others(leader).getFirst();

    logInDuring(() -> leader.operate("restart-agent", leader.name(), "--force"));
    logInDuring(() -> leader.operate("restart", leader.name(), "--force"));
    logInDuring(() -> leader.operate("switchover", "--candidate", candidate.name(), "--force"));

    assertThat(cluster.leader()).isEqualTo(candidate);
  }

  private static void logInDuring(Runnable command) throws SQLException {
    var work = CompletableFuture.runAsync(command);
    try {
      do {
        connect(router.primary()).close();
      } while (!work.isDone());
    } finally {
      work.join();
    }
    cluster.awaitHealthy();
  }

  @Test
  void neitherADelayedNorAStuckStandbyServesReaders() throws SQLException {
    var leader = cluster.awaitHealthy();
    var stuck = cluster.others(leader).getFirst();
    var delayed = cluster.others(leader).getLast();
    delayed.edit(PARAMETERS, DELAYED);
    delayed.hangUp();
    awaitRoute(READ, stuck, TIMEOUT);
    awaitRoute(REPLICAS, stuck, TIMEOUT);

    try (var reader = connect(router.read());
        var report = connect(router.replicas())) {
      assertThat(hostOf(reader)).isEqualTo(stuck.place().host());
      stuck.execute("SELECT pg_wal_replay_pause()");
      var pausedAt = System.nanoTime();
      leader.execute("CREATE TABLE unseen ()");

      awaitRoute(READ, leader, LAG_LIMIT.plus(TIMEOUT));
      assertThat(Duration.ofNanos(System.nanoTime() - pausedAt))
          .isGreaterThan(LAG_LIMIT.minusSeconds(2));
      cluster.await("the reader's session to end", TIMEOUT, () -> hostOf(reader).isEmpty());
      // Longer than port 5001 takes to close the sessions on a member that fails its check.
      Await.holdsFor(Duration.ofSeconds(10), () -> !hostOf(report).isEmpty(), cluster::state);
      assertThat(router.serving(REPLICAS)).isEmpty();
    }

    stuck.operate("restart-agent", stuck.name(), "--force");
    cluster.await("the new agent", TIMEOUT, () -> stuck.rest().get("/replica").status() == 200);
    Await.holdsFor(
        Duration.ofSeconds(3),
        () -> router.serving(READ).equals(Set.of(leader.name())),
        cluster::state);

    stuck.execute("SELECT pg_wal_replay_resume()");
    awaitRoute(READ, stuck, TIMEOUT);
    delayed.edit(DELAYED, PARAMETERS);
    delayed.hangUp();
  }

  private static void awaitRoute(int port, JvmNode only, Duration patience) {
    cluster.await(
        "port %d to lead only to %s".formatted(port, only),
        patience,
        () -> router.serving(port).equals(Set.of(only.name())));
  }

  private static Connection connect(Place port) throws SQLException {
    return port.connect(
        port.namespace(),
        "user=postgres&connectTimeout=60&socketTimeout=60&sslResponseTimeout=60000");
  }

  /** Empty if the session has ended. */
  private static String hostOf(Connection session) {
    try (var statement = session.createStatement();
        var row = statement.executeQuery("SELECT host(inet_server_addr())")) {
      return row.next() ? row.getString(1) : "";
    } catch (SQLException _) {
      return "";
    }
  }
}
