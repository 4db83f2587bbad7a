package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The members are addressed by name. They have a hosts file of their own, and a name server that
 * never answers, so a name that leaves the file stands for an outage of DNS.
 */
@Tag("failover")
class NameServerTest {
  private static final String NAMES = "127.0.0.1 node1.test node2.test node3.test\n";
  private static final String STREAMS =
      "SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'";

  @Test
  void standbysAndCommandsFollowAChangedAddressAndOutlastTheNameServer() throws IOException {
    assumeTrue(Network.isPossible(), "needs namespaces");
    var number = FreePorts.next();
    var nameServer = "127.53.%d.%d".formatted(number / 256, number % 256);
    try (var _ = new DatagramSocket(53, InetAddress.ofLiteral(nameServer));
        var cluster = TestCluster.inQuorumMode("name-server", 3)) {
      var hosts = cluster.folder().resolve("hosts");
      var usual = Files.readString(Path.of("/etc/hosts")) + "\n";
      Files.writeString(hosts, usual + NAMES);
      useNames(cluster, hosts, nameServer);
      cluster.startAll();
      var old = cluster.awaitHealthy();
      var others = cluster.others(old);
      cluster.awaitQuorum(old, 2);

      var standby = others.getFirst();
      Files.writeString(
          hosts,
          usual + "127.0.0.9 %s.test\n".formatted(old) + NAMES.replace(" " + old + ".test", ""));
      cluster.await(
          "the new address",
          TestCluster.TIMEOUT,
          () -> {
            var _ =
                old.tryQuery(
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name LIKE '%s%%'"
                        .formatted(standby));
            return standby.query("SHOW primary_conninfo").getFirst().contains("hostaddr=127.0.0.9");
          });
      Files.writeString(hosts, usual + NAMES);
      cluster.await("the stream", TestCluster.TIMEOUT, () -> standby.tryQuery(STREAMS).isPresent());
      assertThat(cluster.awaitHealthy()).isEqualTo(old);
      cluster.awaitQuorum(old, 2);

      Files.writeString(hosts, usual);
      old.crash();
      var next = cluster.awaitHealthy(others);

      cluster.awaitQuorum(next, 1);
      next.execute("CREATE TABLE confirmed ()");
      assertThat(next.operate("list")).contains(next + ".test", "streaming");
    }
  }

  private static void useNames(TestCluster cluster, Path hosts, String nameServer)
      throws IOException {
    var folder = cluster.folder();
    Files.writeString(
        folder.resolve("resolv.conf"), "nameserver %s\noptions timeout:30\n".formatted(nameServer));
    var script =
        "mount --bind \"$0\" /etc/hosts; mount --bind resolv.conf /etc/resolv.conf; touch mounted;"
            + " exec tail -f /dev/null";
    var holder =
        new Launch(List.of("unshare", "--mount", "sh", "-ec", script, hosts.toString()))
            .from(folder)
            .start(cluster.logs().resolve("mounts.log"));
    cluster.await("the mounts", TestCluster.TIMEOUT, () -> Files.exists(folder.resolve("mounted")));
    for (var node : cluster.nodes()) {
      node.useMountsOf(holder);
      for (var port : List.of(node.place().restPort(), node.place().postgresPort())) {
        node.edit(
            "connect_address: 127.0.0.1:" + port,
            "connect_address: %s.test:%d".formatted(node, port));
      }
    }
  }
}
