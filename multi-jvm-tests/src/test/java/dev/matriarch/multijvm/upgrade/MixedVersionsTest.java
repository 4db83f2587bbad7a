package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clusters in which some members have a released agent. */
@Tag("interop")
class MixedVersionsTest {
  private static final int DIRECT = 5000;
  private static final int POOLED = 5002;

  /**
   * The production guide of 0.6.0 set up PgBouncer for all databases, and recommended port 5002.
   */
  @Test
  void aPooledClusterKeepsBothRoutesThroughARollingUpgrade() throws IOException, SQLException {
    var program = released();
    try (var cluster = TestCluster.asShipped("both-routes", Network.Family.IPV4)) {
      cluster.nodes().forEach(it -> it.setProgram(program));
      Initialized.setUp(cluster, "--secure", "--pgbouncer");
      var poolers = PgBouncers.ofInit(cluster, "pgbouncer");
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      leader.execute("CREATE ROLE app LOGIN PASSWORD '%s'".formatted(NodeFile.PASSWORD));
      leader.execute("CREATE TABLE notes (note text); GRANT ALL ON notes TO app");
      poolers.startAll();

      try (var _ = Router.start(cluster, Initialized.haproxy(cluster));
          var direct = connect(cluster, DIRECT);
          var pooled = connect(cluster, POOLED)) {
        var standbys = cluster.others(leader);
        for (var node : List.of(standbys.getFirst(), leader, standbys.getLast())) {
          node.killAgent();
          node.setProgram(Distribution.program());
          node.start();
          assertThat(cluster.awaitHealthy()).isEqualTo(leader);
          poolers.startAll();
          write(direct);
          write(pooled);
          writeInNewSessions(cluster);
        }

        cluster.awaitQuorum(leader, 2);
        leader.operate("switchover", "--force");
        assertThat(cluster.awaitHealthy()).isNotEqualTo(leader);
        write(pooled);
        writeInNewSessions(cluster);
      }

      // The file of the new version has both ports too.
      try (var _ = Router.start(cluster, printedHaproxy(cluster, leader))) {
        writeInNewSessions(cluster);
      }
      assertThat(cluster.awaitHealthy().query("SELECT count(*) FROM notes")).containsExactly("17");
    }
  }

  @Test
  void anUpgradedStandbyKeepsAnUnlistedSlotOfAnOlderLeader() throws IOException {
    var program = released();
    try (var cluster =
        TestCluster.inQuorumMode("older-slot", 3, "postgresql.parameters.wal_level", "logical")) {
      cluster.nodes().forEach(it -> it.setProgram(program));
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var inserts =
          "SELECT count(*) FROM pg_logical_slot_get_changes('cdc', NULL, NULL)"
              + " WHERE data LIKE 'table public.t: INSERT%'";
      leader.execute("CREATE TABLE t (id int)");
      leader.execute("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')");
      leader.execute("INSERT INTO t VALUES (0)");
      assertThat(leader.query(inserts)).containsExactly("1");
      leader.execute("INSERT INTO t SELECT generate_series(1, 100)");

      var upgraded = cluster.others(leader).getFirst();
      cluster.awaitQuorum(leader, 2);
      upgraded.killAgent();
      upgraded.setProgram(Distribution.program());
      upgraded.start();
      cluster.await(
          "a copy on " + upgraded,
          TestCluster.TIMEOUT,
          () ->
              leader.rest().json("/slots").stream()
                  .flatMap(JsonNode::valueStream)
                  .filter(it -> it.path("name").asText().equals("cdc"))
                  .anyMatch(it -> !it.path("ready_on").isEmpty()));
      cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      leader.operate("switchover", "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(upgraded);
      assertThat(upgraded.query(inserts)).containsExactly("100");
    }
  }

  private static Path released() throws IOException {
    var module = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    return new OlderBuild(
            module.resolve(".."), module.resolve("target/upgrade"), System.out::println)
        .program("0.6.0");
  }

  private static String printedHaproxy(TestCluster cluster, JvmNode node) {
    var notes = cluster.logs().resolve("print-config.log");
    return node.terminal("print-config", "haproxy").asService().errorsTo(notes).require();
  }

  private static Connection connect(TestCluster cluster, int port) throws SQLException {
    var clients = Optional.of(cluster.network().clients());
    var ca = Initialized.directory(cluster).resolve("client/ca.crt");
    return new Place("127.0.0.1", 0, 0, port, clients)
        .connect(
            clients,
            "user=app&socketTimeout=60&connectTimeout=60&prepareThreshold=0&sslmode=verify-full&sslrootcert="
                + ca);
  }

  private static void writeInNewSessions(TestCluster cluster) throws SQLException {
    for (var port : List.of(DIRECT, POOLED)) {
      try (var session = connect(cluster, port)) {
        write(session);
      }
    }
  }

  private static void write(Connection session) throws SQLException {
    try (var statement = session.createStatement()) {
      statement.execute("INSERT INTO notes VALUES ('kept')");
    }
  }
}
