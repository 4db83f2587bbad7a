package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("operations")
class SizingTest {
  @Test
  void anExistingClusterIsSizedOnlyOnRequestAndAtItsNextRestart() {
    try (var cluster =
        TestCluster.onLoopback(
            "sizing",
            1,
            TestCluster.quorumMode().with("postgresql.parameters.shared_buffers", "128MB"))) {
      cluster.startAll();
      var node = cluster.awaitHealthy();
      assertThat(node.terminal("doctor").run())
          .contains(
              "note     configuration: shared_buffers", "host_percent=100 -p shared_buffers=null");
      assertThatThrownBy(
              () -> node.operate("edit-config", "--force", "-s", "postgresql.host_percent=101"))
          .hasMessageContaining("from 0 to 100");

      node.operate(
          "edit-config", "--force", "-s", "postgresql.host_percent=1", "-p", "shared_buffers=null");
      cluster.await("the pending restart", TestCluster.TIMEOUT, () -> isPending(node));
      assertThat(node.query("SHOW shared_buffers")).containsExactly("128MB");
      node.operate("restart", "--force", "--pending");

      cluster.await("the restart", TestCluster.TIMEOUT, () -> !isPending(node));
      var megabytes =
          node.query("SELECT pg_size_bytes(current_setting('shared_buffers')) >> 20").getFirst();
      assertThat(node.terminal("doctor", "--verbose").run())
          .contains("shared_buffers=%sMB".formatted(megabytes))
          .doesNotContain("host_percent", "max_wal_size=");
    }
  }

  private static boolean isPending(JvmNode node) {
    return node.rest().self().filter(it -> it.path("pending_restart").asBoolean()).isPresent();
  }
}
