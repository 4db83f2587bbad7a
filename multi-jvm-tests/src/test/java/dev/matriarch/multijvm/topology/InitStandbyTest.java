package dev.matriarch.multijvm.topology;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two clusters from {@code matriarch init}, of which one replicates the other. */
@Tag("topology")
class InitStandbyTest {
  @Test
  void theStandbyClusterUsesTheRotatedPasswordsOfItsSourceAndCanTakeItsPlace() throws Exception {
    try (var hosts = TestCluster.asShipped("init-standby", Network.Family.IPV4)) {
      var source = hosts.node(3);
      var west = hosts.others(source);
      Initialized.setUp(
          List.of(source),
          "east",
          hosts.folder().resolve("east"),
          "--secure",
          "--locale",
          "C.UTF-8");
      source.start();
      hosts.await(
          "the source",
          TestCluster.TIMEOUT,
          () ->
              source.tryQuery("SELECT 1 FROM pg_roles WHERE rolname = 'rewinder'").isPresent()
                  && source.rest().isPrimary());
      source.execute("CREATE TABLE t AS SELECT 1 AS n");
      source.operate("password", "rotate", "replication", "--force");

      var output =
          Initialized.setUp(
              west,
              "west",
              hosts.folder().resolve("west"),
              "--secure",
              "--site",
              "west=node1,node2",
              "--standby-of",
              source.place().host(),
              "--source-config",
              source.file().toString());
      var hba =
          Stream.concat(
                  new ObjectMapper()
                      .readTree(source.operate("show-config", "-f", "json"))
                      .at("/postgresql/pg_hba")
                      .valueStream()
                      .map(it -> it.asText()),
                  output
                      .lines()
                      .filter(it -> it.startsWith("  - host "))
                      .map(it -> it.replace("  - host ", "hostssl ")))
              .collect(Collectors.joining("', '", "['", "']"));
      source.operate("edit-config", "--force", "-s", "postgresql.pg_hba=" + hba);
      west.forEach(JvmNode::start);
      awaitSum(hosts, "1");
      assertThat(west.getFirst().operate("list")).contains("Standby Leader");

      source.operate(
          "demote-cluster",
          "--force",
          "--host",
          west.stream().map(it -> it.place().host()).collect(Collectors.joining(",")));
      assertThat(west.getFirst().operate("promote-cluster", "--force"))
          .contains("has all of its WAL");
      var primary = hosts.awaitPrimary(west, TestCluster.TIMEOUT);
      primary.execute("INSERT INTO t VALUES (10)");
      awaitSum(hosts, "11");
      assertThat(primary.query("SELECT DISTINCT datcollate FROM pg_database"))
          .containsExactly("C.UTF-8");
    }
  }

  private static void awaitSum(TestCluster hosts, String sum) {
    for (var node : hosts.nodes()) {
      hosts.await(
          "the rows on " + node,
          TestCluster.TIMEOUT,
          () -> node.tryQuery("SELECT sum(n) FROM t").equals(Optional.of(sum)));
    }
  }
}
