package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three hosts with what {@code matriarch init} makes of the shipped examples: default timing, TLS
 * between the agents, a REST login, and a client behind HAProxy.
 */
@Tag("clients")
class ShippedExampleTest {
  @ParameterizedTest
  @EnumSource
  void theClusterFailsOverWhenTheLeaderLosesPower(Network.Family family) {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.initialized("shipped-" + family, family)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      assertSecured(cluster, leader);
      try (var router = Router.start(cluster, Initialized.haproxy(cluster))) {
        var write = "CREATE TABLE IF NOT EXISTS kept (id int); INSERT INTO kept VALUES (1)";
        cluster.await("a commit", TIMEOUT, () -> succeeds(router.primary(), write));

        cluster.network().unplug(cluster.number(leader));
        leader.crash();

        var next = "INSERT INTO kept VALUES (2)";
        cluster.await(
            "a commit after the failover", TIMEOUT, () -> succeeds(router.primary(), next));
        var successor = cluster.awaitPrimary(cluster.others(leader), TIMEOUT);
        assertThat(successor.query("SELECT DISTINCT id FROM kept ORDER BY id"))
            .containsExactly("1", "2");
        var read = "SELECT FROM kept";
        cluster.await("a read on the standby", TIMEOUT, () -> succeeds(router.replicas(), read));
        assertThat(successor.operate("dsn"))
            .startsWith(
                "host=%s port=5432 sslmode=verify-full".formatted(successor.place().host()));
      }
    }
  }

  private static void assertSecured(TestCluster cluster, JvmNode leader) {
    var standby = cluster.others(leader).getFirst();
    assertThat(leader.rest().get("/primary").status()).isEqualTo(200);
    assertThat(standby.rest().patch("/config", "{\"ttl\": 20}", TIMEOUT).status()).isEqualTo(403);
    assertThat(leader.rest().get("/config").status()).isNotEqualTo(200);
    standby.operate("edit-config", "--force", "-p", "work_mem=5MB");
    cluster.await("the change", TIMEOUT, () -> leader.operate("show-config").contains("work_mem"));

    assertThat(leader.query("SELECT rolsuper FROM pg_roles WHERE rolname = 'rewinder'"))
        .containsExactly("f");
    for (var node : cluster.nodes()) {
      assertThat(node.dataDir().resolve("pg_hba.conf")).content().doesNotContain("BEGIN Matriarch");
      assertThat(node.log()).noneMatch(it -> it.contains("WARNING") && it.contains(".yml: "));
    }
  }

  private static boolean succeeds(Place server, String sql) {
    try (var connection = server.connect(server.namespace());
        var statement = connection.createStatement()) {
      statement.execute(sql);
      return true;
    } catch (SQLException _) {
      return false;
    }
  }
}
