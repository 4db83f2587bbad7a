package dev.matriarch.multijvm.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.gate.SafetyGate;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts no agent, but needs root like any test cluster. */
@Tag("failover")
class TestClusterTest {
  @Test
  void aRefusalInAnAgentsLogFailsTheTestAfterTheCleanup() throws IOException {
    var cluster = TestCluster.onLoopback("logged-refusal", 1);
    var log = cluster.logs().resolve("node1.log");
    Files.writeString(log, "ERROR: " + SafetyGate.REFUSED + "promotion\n");

    assertThatThrownBy(cluster::close).hasMessageContaining("node1 has logged: ERROR");

    assertThat(cluster.folder()).doesNotExist();
    Files.delete(log);
  }
}
