package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster in which one member has the released agent. */
@Tag("interop")
class MixedVersionsTest {
  @Test
  void theCommandsThatNeedAllAgentsAreRefused() throws IOException {
    var program = OlderProceduresTest.older();
    try (var cluster =
        TestCluster.initialized("mixed-versions", Network.Family.IPV4, "--no-secure")) {
      cluster.startAll();
      var current = cluster.awaitHealthy();
      var older = cluster.others(current).getFirst();
      older.stop(TestCluster.TIMEOUT);
      older.setProgram(program);
      older.start();
      cluster.awaitHealthy();
      cluster.awaitQuorum(current, 2);
      requireRefusals(cluster, current);

      current.operate("switchover", "--candidate", older.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(older);
      requireRefusals(cluster, current);
    }
  }

  private static void requireRefusals(TestCluster cluster, JvmNode node) {
    var password = node.operate("password", "show", "superuser");
    for (var command :
        List.of(
            node.terminal("member", "add", "10.77.0.4", "--dir=" + Initialized.directory(cluster)),
            node.terminal("password", "rotate", "all", "--force"),
            node.terminal("edit-config", "--force", "-s", "virtual_ip=10.77.0.150"))) {
      assertThatThrownBy(command::require).hasMessageContaining("Upgrade all agents first");
    }
    assertThat(node.operate("password", "show", "superuser")).isEqualTo(password);
    assertThat(node.operate("show-config")).doesNotContain("virtual_ip");
    assertThat(node.operate("list")).doesNotContain("node4");
  }
}
