package dev.matriarch.multijvm.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("operations")
class PasswordRotationTest {
  private static final String VERIFIER =
      "SELECT rolpassword FROM pg_authid WHERE rolname = 'replicator'";

  @Test
  void clientsAndFailoverSurviveAnAbsentMemberALaggingOneAndALostChange() throws SQLException {
    try (var cluster = TestCluster.asShipped("rotation", Network.Family.IPV4)) {
      Initialized.setUp(cluster, "--no-secure", "--pool=postgres");
      var poolers = PgBouncers.ofInit(cluster, "pgbouncer");
      cluster.nodes().forEach(it -> it.edit("all all peer", "all all scram-sha-256"));
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var absent = cluster.others(leader).getFirst();
      var lagging = cluster.others(leader).getLast();
      leader.execute("CREATE ROLE dba LOGIN SUPERUSER PASSWORD '%s'".formatted(NodeFile.PASSWORD));
      cluster.nodes().forEach(it -> it.logInAs("dba"));
      poolers.startAll();
      await(
          cluster,
          lagging,
          "SELECT count(*) = 2 FROM pg_roles WHERE rolname IN ('dba', 'pgbouncer_lookup')");
      assertPoolsShareTheBudget(cluster, poolers);
      var old = leader.query(VERIFIER).getFirst();
      absent.stop(TestCluster.TIMEOUT);
      lagging.execute("SELECT pg_wal_replay_pause()");

      try (var load = poolers.loadAs("dba", leader, "--connect", "--rate=5")) {
        assertThat(run(lagging, "password rotate all --force"))
            .contains(
                "superuser",
                "replication",
                "rewind",
                "restapi",
                "Rotated the pgbouncer",
                absent + " is unreachable");
        poolers.console(leader, "RECONNECT");
        absent.start();
        await(cluster, absent, "SELECT (%s) <> '%s'".formatted(VERIFIER, old));
        run(absent, "reload --force");
        assertThat(load.finish().errors()).isEmpty();
      }
      var password = run(absent, "password show replication").strip();
      assertThatThrownBy(() -> leader.place().connect(leader.place().namespace()))
          .hasMessageContaining("password authentication failed");

      // The servers now have the old password, as after a failover that has lost the change.
      leader.execute("ALTER ROLE replicator PASSWORD '%s'".formatted(old));
      endSessions(cluster, lagging, "application_name LIKE 'Patroni%'", 1);
      lagging.execute("SELECT pg_wal_replay_resume()");
      endSessions(cluster, leader, "usename = 'replicator' AND query LIKE 'START_REPLICATION%'", 2);
      cluster.awaitQuorum(leader, 2);
      leader.crash();
      var successor = cluster.awaitHealthy(cluster.others(leader));
      await(cluster, successor, "SELECT (%s) <> '%s'".formatted(VERIFIER, old));
      leader.start();
      cluster.awaitHealthy();

      assertThat(password).hasSize(32);
      successor.execute("CREATE ROLE app LOGIN PASSWORD '%s'".formatted(NodeFile.PASSWORD));
      poolers.startAll();
      assertRulesApply(cluster, poolers, successor);
      cluster
          .nodes()
          .forEach(node -> assertThat(node.log()).noneMatch(it -> it.contains(password)));
    }
  }

  /** Half of 200 connections, for three members. */
  private static void assertPoolsShareTheBudget(TestCluster cluster, PgBouncers poolers) {
    var limited = Pattern.compile("(?m)^postgres\\|.*\\|16\\|.*\\|33\\|");
    for (var node : cluster.nodes()) {
      cluster.await(
          "the limits of the pools on " + node,
          TestCluster.TIMEOUT,
          () -> limited.matcher(poolers.console(node, "SHOW DATABASES")).find());
    }
  }

  /** Also on the member that has missed the rotation. */
  private static void assertRulesApply(TestCluster cluster, PgBouncers poolers, JvmNode leader)
      throws SQLException {
    run(leader, "edit-config --force -s security.pgbouncer_hba=true");
    for (var node : cluster.nodes()) {
      cluster.await(
          "the address rules on " + node,
          TestCluster.TIMEOUT,
          () -> poolers.console(node, "SHOW CONFIG").contains("auth_type|hba"));
      poolers.target(node, "app").connect().close();
      assertThatThrownBy(() -> poolers.target(node, "pgbouncer_lookup").connect())
          .hasMessageContaining("login rejected");
    }
    await(
        cluster,
        leader,
        "SELECT NOT has_table_privilege('pgbouncer_lookup', 'pg_authid', 'select')");
  }

  /** Waits until at least {@code count} have logged in again. */
  private static void endSessions(TestCluster cluster, JvmNode node, String which, int count) {
    var since = node.query("SELECT now()").getFirst();
    node.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE " + which);
    await(
        cluster,
        node,
        "SELECT count(*) >= %d FROM pg_stat_activity WHERE %s AND backend_start > '%s'"
            .formatted(count, which, since));
  }

  private static void await(TestCluster cluster, JvmNode node, String query) {
    cluster.await(query, TestCluster.TIMEOUT, () -> node.tryQuery(query).equals(Optional.of("t")));
  }

  private static String run(JvmNode node, String words) {
    return node.launch(List.of((words + " -c " + node.file()).split(" ", -1))).require();
  }
}
