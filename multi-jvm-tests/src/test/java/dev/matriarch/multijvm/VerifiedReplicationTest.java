package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.trial.Trial;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("operations")
class VerifiedReplicationTest {
  private static final String VERIFIED =
      "SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming' AND conninfo ~"
          + " 'sslmode=verify-full'";
  private static final String[] TURN_ON = {"--force", "-s", "security.verify_servers=true"};

  @Test
  void verificationIsTurnedOnUnderLoadOnceEveryMemberPassesAndSurvivesAFailover() {
    try (var cluster =
        TestCluster.initialized("verified-replication", Network.Family.IPV4, "--no-secure")) {
      var tls =
          "ssl: 'on'\nssl_cert_file: %1$s/etc/member.crt\nssl_key_file: %1$s/etc/member.key"
              .indent(4);
      cluster
          .nodes()
          .forEach(it ->
              it.edit("    unix_socket_dir", tls.formatted(it.folder()) + "    unix_socket_dir"));
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var odd = cluster.others(leader).getFirst();

      assertThat(refusalWith(cluster, odd, "ssl: 'on'", "ssl: 'off'"))
          .contains("cannot verify PostgreSQL on " + odd.name(), "nothing was changed");
      assertThat(
              refusalWith(
                  cluster,
                  odd,
                  "username: replicator",
                  "username: replicator\n      sslrootcert: /missing"))
          .contains(odd.name() + " cannot verify", "/missing", "nothing was changed");
      assertThat(leader.terminal("doctor").run())
          .contains("`matriarch edit-config -s security.verify_servers=true`");

      try (var trial = Trial.on(cluster)) {
        var servers = cluster.nodes().stream().map(JvmNode::guarded).toList();
        leader.operate("edit-config", TURN_ON);
        awaitVerified(cluster, leader);
        assertThat(leader.terminal("doctor").run()).contains("`matriarch edit-config --hostssl`");
        leader.operate("edit-config", "--force", "--hostssl");
        trial.awaitRow();
        assertThat(cluster.nodes().stream().map(JvmNode::guarded)).isEqualTo(servers);
        assertThat(leader.operate("dsn")).contains("sslmode=verify-full sslrootcert=/");
        assertThat(odd.operate("query", "-U", "postgres", "-r", "leader", "-c", "SELECT 6 * 7"))
            .contains("42");
        assertThat(leader.terminal("edit-config", "--force", "-p", "ssl=off").run())
            .contains("only while security.verify_servers is off");

        cluster.awaitQuorum(leader, 2);
        leader.crash();
        var successor = cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
        leader.start();
        awaitVerified(cluster, successor);
        trial.awaitRow();
        trial.verify();
        assertThat(successor.terminal("doctor").run())
            .doesNotContain("cannot verify", "admits other hosts");
      }
    }
  }

  private static String refusalWith(TestCluster cluster, JvmNode node, String right, String wrong) {
    reload(cluster, node, right, wrong);
    var answer = node.terminal("edit-config", TURN_ON).run();
    reload(cluster, node, wrong, right);
    return answer;
  }

  private static void reload(TestCluster cluster, JvmNode node, String before, String after) {
    var mark = node.logMark();
    node.edit(before, after);
    node.hangUp();
    var ssl = Optional.of(after.contains("'off'") ? "off" : "on");
    cluster.await(
        "the reload",
        TestCluster.TIMEOUT,
        () ->
            node.logSince(mark).toString().contains("applying the changes")
                && node.tryQuery("SHOW ssl").equals(ssl));
  }

  private static void awaitVerified(TestCluster cluster, JvmNode leader) {
    cluster.await(
        "verified streams",
        TestCluster.TIMEOUT,
        () ->
            cluster.others(leader).stream()
                .allMatch(it -> it.tryQuery(VERIFIED).equals(Optional.of("1"))));
    assertThat(cluster.awaitHealthy()).isEqualTo(leader);
  }
}
