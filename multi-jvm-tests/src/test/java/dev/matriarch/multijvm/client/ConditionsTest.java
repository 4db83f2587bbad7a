package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("operations")
class ConditionsTest {
  @Test
  void everyDisplayShowsAConditionUntilItsCauseIsGone() {
    var settings =
        TestCluster.quorumMode()
            .with("postgresql.parameters.archive_mode", "'on'")
            .with("postgresql.parameters.archive_command", "/bin/false");
    try (var cluster = TestCluster.onLoopback("conditions", 1, settings)) {
      cluster.startAll();
      var node = cluster.awaitHealthy();
      node.execute("CREATE TABLE written AS SELECT 1");
      node.execute("SELECT pg_switch_wal()");
      set(node, true, "/bin/false");
      awaitLines(cluster, node, "began");

      assertThat(node.operate("list"))
          .containsSubsequence(
              "WARNING archive_failing", "(since ", "/postgresql.log", "ALARM commits_blocked");
      assertThat(node.terminal("doctor").run())
          .containsSubsequence("(archive_failing)", "(commits_blocked)");
      assertThat(node.rest().get("/metrics").body())
          .contains("code=\"archive_failing\"", "code=\"commits_blocked\"")
          .containsPattern("matriarch_disk_free_bytes.*volume=\"wal\"} [1-9]");

      set(node, false, "/bin/true");
      node.execute("INSERT INTO written VALUES (2)");
      node.execute("SELECT pg_switch_wal()");
      awaitLines(cluster, node, "ended");
      assertThat(node.operate("list")).doesNotContain("WARNING", "ALARM");
    }
  }

  private static void set(JvmNode node, boolean strict, String command) {
    var json =
        "{'synchronous_mode_strict': %s, 'postgresql': {'parameters': {'archive_command': '%s'}}}"
            .formatted(strict, command);
    var answer = node.rest().patch("/config", json.replace('\'', '"'), TestCluster.TIMEOUT);
    assertThat(answer.ok()).as(answer.body()).isTrue();
  }

  private static void awaitLines(TestCluster cluster, JvmNode node, String change) {
    for (var code : List.of("archive_failing", "commits_blocked")) {
      var line = "condition %s %s".formatted(code, change);
      cluster.await(
          line, TestCluster.TIMEOUT, () -> node.log().stream().anyMatch(it -> it.contains(line)));
    }
  }
}
