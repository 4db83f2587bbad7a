package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster whose configuration does not name {@code synchronous_mode}. */
@Tag("operations")
class DefaultModeTest {
  private static final String NOT_SET = "synchronous_mode is not set";

  @Test
  void newDataGetsQuorumModeAndExistingDataNeedsAChoice() {
    try (var cluster = TestCluster.onLoopback("default-mode", 1)) {
      cluster.node(1).edit("    synchronous_mode: false\n", "");
      cluster.startAll();
      var node = cluster.awaitHealthy();
      assertThat(mode(node)).isEqualTo("quorum");

      assertThatThrownBy(
              () -> node.operate("edit-config", "--force", "-s", "synchronous_mode=null"))
          .hasMessageContaining("synchronous_mode is quorum now");
      assertThat(mode(node)).isEqualTo("quorum");

      // This leaves what an earlier version, or Patroni, has stored.
      var removal = "{\"synchronous_mode\": null}";
      assertThat(node.rest().patch("/config", removal, TestCluster.TIMEOUT).ok()).isTrue();
      assertThat(node.stop(Duration.ofSeconds(60))).isZero();
      node.start();
      cluster.awaitHealthy();
      assertThat(mode(node)).isEmpty();
      assertThatThrownBy(() -> node.operate("doctor")).hasMessageContaining(NOT_SET);

      node.operate("edit-config", "--force", "-s", "synchronous_mode=off");
      assertThat(node.terminal("doctor").run()).doesNotContain(NOT_SET);
    }
  }

  private static String mode(JvmNode node) {
    return node.rest().json("/config").orElseThrow().path("synchronous_mode").asText();
  }
}
