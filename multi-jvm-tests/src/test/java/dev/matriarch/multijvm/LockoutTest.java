package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three hosts with passwords, and settings that would lock the agents out. */
@Tag("operations")
class LockoutTest {
  /** The rules of the first release's example, which allow no replication from 127.0.0.1. */
  private static final String OLD_EXAMPLE =
      """
        pg_hba:
          - local all all peer
          - host all all 127.0.0.1/32 scram-sha-256
          - host all all 10.77.0.0/24 scram-sha-256
          - host replication replicator 10.77.0.0/24 scram-sha-256
      """;

  @Test
  void theClusterFailsOverAndTheOldLeaderRejoins() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.asShipped("lockout", Network.Family.IPV4)) {
      cluster.nodes().forEach(it -> it.edit(shipped(it), OLD_EXAMPLE));
      cluster.startAll();
      var old = cluster.awaitHealthy();
      cluster.awaitQuorum(old, 2);
      var serializable = "\"parameters\": {\"default_transaction_isolation\": \"serializable\"}";
      assertThat(patch(old, serializable).ok()).isTrue();
      for (var node : cluster.nodes()) {
        cluster.await("the setting on " + node, TIMEOUT, () -> isSerializable(node));
      }
      old.execute("CREATE TABLE acknowledged AS SELECT 1 AS id");

      cluster.network().unplug(cluster.number(old));
      old.crash();

      var next = cluster.awaitHealthy(cluster.others(old));
      next.execute("INSERT INTO acknowledged VALUES (2)");
      assertThat(next.query("SELECT id FROM acknowledged ORDER BY id")).containsExactly("1", "2");

      var refused = patch(next, "\"pg_hba\": [\"hostssl all all all scram-sha-256\"]");
      assertThat(refused.status()).isEqualTo(400);
      assertThat(refused.body()).contains("set the parameter ssl to on");
      var onlyClients = "\"pg_hba\": [\"host all all samehost scram-sha-256\"]";
      assertThat(patch(next, onlyClients).ok()).isTrue();
      cluster.nodes().forEach(it -> it.edit(OLD_EXAMPLE, ""));
      cluster.others(old).forEach(JvmNode::hangUp);
      var subnets = "SELECT 1 FROM pg_hba_file_rules WHERE netmask = '255.255.255.0'";
      cluster.await("the new lines", TIMEOUT, () -> next.query(subnets).isEmpty());

      cluster.network().plug(cluster.number(old));
      old.start();

      assertThat(cluster.awaitHealthy()).isEqualTo(next);
    }
  }

  private static String shipped(JvmNode node) {
    return NodeFile.hba(node.place()).stream()
        .collect(Collectors.joining("\n    - ", "  pg_hba:\n    - ", "\n"));
  }

  private static Rest.Answer patch(JvmNode leader, String postgresql) {
    return leader.rest().patch("/config", "{\"postgresql\": {%s}}".formatted(postgresql), TIMEOUT);
  }

  private static boolean isSerializable(JvmNode node) {
    return node.query("SHOW default_transaction_isolation").contains("serializable");
  }
}
