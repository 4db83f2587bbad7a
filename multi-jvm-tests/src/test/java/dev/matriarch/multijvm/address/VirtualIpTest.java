package dev.matriarch.multijvm.address;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static dev.matriarch.multijvm.cluster.VirtualIp.IPV4;
import static dev.matriarch.multijvm.cluster.VirtualIp.IPV6;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.testkit.Target;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Clients reach the primary through a virtual IP address, which is never on two hosts. */
@Tag("clients")
class VirtualIpTest {
  private TestCluster cluster;
  private VirtualIp ip;

  @BeforeAll
  static void requireNamespaces() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
  }

  @BeforeEach
  void connect(TestInfo test) {
    var name = "virtual-ip-" + test.getTestMethod().orElseThrow().getName();
    cluster = TestCluster.onVirtualNetwork(name, 3, TestCluster.quorumMode());
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void followsASwitchoverAndADeadHost() {
    withKeepers(this::switchOverAndPowerOff);
  }

  @Test
  void leavesNoLoginUnansweredInASwitchover() {
    withKeepers(() -> {
      var first = awaitLeader();
      var successor = cluster.others(first).getFirst();
      // A login takes longer than the shutdown, as it can with TLS.
      first.execute("ALTER SYSTEM SET pre_auth_delay = 1");
      first.execute("SELECT pg_reload_conf()");
      var clients =
          Stream.of(IPV4, IPV4, IPV4, IPV4, IPV6, IPV6, IPV6, IPV6)
              .map(it -> Thread.ofPlatform().daemon().start(() -> logInUntil(successor, it)))
              .toList();
      try {
        var request = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(first, successor);
        var answer = first.rest().post("/switchover", request, TIMEOUT);
        assertThat(answer.ok()).as(answer.body()).isTrue();
        cluster.await(
            "a login of each client on " + successor,
            TIMEOUT,
            () -> clients.stream().noneMatch(Thread::isAlive));
      } finally {
        clients.forEach(Thread::interrupt);
      }
    });
  }

  /** Logs in again and again without any timeout, so that some login meets the shutdown. */
  private void logInUntil(JvmNode server, String address) {
    var place = new Place(address, 0, 0, server.place().postgresPort(), Optional.empty());
    var from = Optional.of(cluster.network().clients());
    var settings = "user=postgres&sslmode=disable&connectTimeout=0&socketTimeout=0";
    while (!Thread.currentThread().isInterrupted()) {
      try (var link = new Target.Link(address, place.connect(from, settings))) {
        if (link.ask("SHOW data_directory").equals(server.dataDir().toString())) {
          return;
        }
      } catch (SQLException _) {
        // The old primary is stopping, or the address has moved.
      }
    }
  }

  @Test
  void followsTheLeaseInEtcd() {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster.useEtcd(
        EtcdServers.start(List.of(4), cluster.network()::join, cluster.folder()).hosts());
    withKeepers(this::switchOverAndPowerOff);
  }

  @Test
  void vipManagerFollowsASwitchoverAndADeadHost() {
    ip =
        VirtualIp.byVipManager(
            cluster.network(), cluster.folder(), cluster.logs(), Duration.ofMillis(100));
    cluster.nodes().forEach(it -> ip.boot(cluster.number(it)));
    cluster.startAll();
    switchOverAndPowerOff();
  }

  @Test
  void leavesALeaderThatIsCutOffOrHasLostItsHostOrAgent() {
    withKeepers(() -> {
      var network = cluster.network();
      failOver(it -> network.unplug(cluster.number(it)), it -> network.plug(cluster.number(it)));
      failOver(it -> eachWayTo(it, network::cutWay), it -> eachWayTo(it, network::openWay));
      failOver(JvmNode::killAgent, JvmNode::start);
      failOver(JvmNode::freezeAgent, JvmNode::thawAgent);
      failOver(cluster::powerOff, this::powerOn);
      awaitLeader();
    });
  }

  @Test
  void returnsAfterAShortFreezeWithItsSessions() {
    withKeepers(() -> {
      var leader = awaitLeader();
      try (var v4 = ip.target(IPV4).connect();
          var v6 = ip.target(IPV6).connect()) {
        // Without standbys that could replace it, the length of the freeze does not matter.
        cluster.others(leader).forEach(JvmNode::freezeAgent);
        leader.freezeAgent();
        cluster.await(
            "the removal", TIMEOUT, () -> ip.holders(IPV4).isEmpty() && ip.holders(IPV6).isEmpty());
        leader.thawAgent();
        cluster.others(leader).forEach(JvmNode::thawAgent);
        cluster.await("the return", Duration.ofSeconds(1), () -> ip.isOn(cluster.number(leader)));
        assertThat(List.of(v4.ask("SELECT 1"), v6.ask("SELECT 1"))).containsOnly("1");
      } catch (SQLException e) {
        throw new AssertionError("a session has ended", e);
      }
    });
  }

  @Tag("timing-cluster")
  @Test
  void expiresWithoutItsKeeperWhichIsReported() {
    withKeepers(() -> {
      var leader = awaitLeader();
      var host = cluster.number(leader);
      try (var watch = ip.watch()) {
        ip.program(host, IPV4).signal("KILL");
        ip.program(host, IPV6).signal("STOP");
        var stopped = System.nanoTime();
        cluster.await(
            "both problems",
            TIMEOUT,
            () -> {
              var list = cluster.others(leader).getFirst().operate("list");
              return list.contains("systemctl enable --now matriarch-address@" + IPV4)
                  && list.contains("systemctl restart matriarch-address@" + IPV6);
            });
        assertThat(watch.changes())
            .filteredOn(it -> it.hosts().isEmpty())
            .hasSize(2)
            .allMatch(it -> it.nanos() - stopped < Duration.ofMillis(2500).toNanos());
      }
      ip.start(host, IPV4);
      ip.program(host, IPV6).signal("CONT");
      awaitWrites(leader);
      cluster.await("no problem", TIMEOUT, () -> !leader.operate("list").contains("virtual IP"));
    });
  }

  @Test
  void staysInAPausedClusterWithoutTheAgent() {
    withKeepers(() -> {
      var leader = awaitLeader();
      leader.operate("pause", "--wait");
      leader.stop(TIMEOUT);
      Await.holdsFor(Duration.ofSeconds(8), () -> ip.isOn(cluster.number(leader)), cluster::state);
      awaitWrites(leader);
      try (var watch = ip.watch()) {
        leader.start();
        assertThat(cluster.awaitHealthy()).isEqualTo(leader);
        leader.operate("resume", "--wait");
        assertThat(watch.changes()).noneMatch(it -> it.hosts().isEmpty());
      }
      failOver(JvmNode::killAgent, JvmNode::start);
    });
  }

  @Test
  void givesOnlyTheKeeperNetworkCapabilities() {
    // The other tests run the agents as root. The user postgres may be unable to read the build.
    var copy = cluster.folder().resolve("distribution");
    var build = Distribution.program().resolve("../..").normalize();
    OsProcess.require(List.of("cp", "-a", build.toString(), copy.toString()));
    var program = copy.resolve("bin/matriarch");
    var wrapper = cluster.folder().resolve("as-in-the-unit");
    UncheckedFiles.write(
        wrapper,
        """
        #!/bin/sh
        chown postgres "$2"
        exec setpriv --reuid=postgres --regid=postgres --init-groups --inh%1$s --ambient%1$s %2$s "$@"
        """
            .formatted("-caps=+sys_nice,+ipc_lock", program));
    OsProcess.require(List.of("chmod", "755", wrapper.toString()));
    cluster.nodes().forEach(it -> it.setProgram(wrapper));
    withKeepers(() -> {
      var leader = awaitLeader();
      var guarded = leader.guarded().orElseThrow();
      var backend = Long.parseLong(leader.query("SELECT pid FROM pg_stat_replication").getFirst());
      assertThat(
              List.of(
                  leader.agentPid().orElseThrow(),
                  guarded.guardian(),
                  guarded.postmaster(),
                  backend))
          .allSatisfy(it -> assertThat(networkCapabilities(it)).containsExactly(0L, 0L));
      assertThat(networkCapabilities(ip.program(cluster.number(leader), IPV4).process().pid()))
          .containsExactly(3L, 3L);
    });
  }

  /** The bits of CAP_NET_ADMIN and CAP_NET_RAW, in the effective and in the ambient set. */
  private static List<Long> networkCapabilities(long pid) {
    return UncheckedFiles.read(Path.of("/proc/%d/status".formatted(pid)))
        .lines()
        .filter(it -> it.startsWith("CapEff:") || it.startsWith("CapAmb:"))
        .map(it -> (Long.parseLong(it.substring("CapEff:".length()).strip(), 16) >> 12) & 3)
        .toList();
  }

  private void withKeepers(Runnable steps) {
    ip = VirtualIp.byKeepers(cluster, IPV4, IPV6);
    try (var watch = ip.watch()) {
      cluster.startAll();
      steps.run();
      assertThat(watch.changes()).anyMatch(it -> it.hosts().size() == 1);
      assertThat(watch.overlaps()).isEmpty();
    }
  }

  private void switchOverAndPowerOff() {
    var first = awaitLeader();
    var answer = first.rest().post("/switchover", "{\"leader\": \"%s\"}".formatted(first), TIMEOUT);
    assertThat(answer.ok()).as(answer.body()).isTrue();
    awaitWrites(cluster.awaitPrimary(cluster.others(first), TIMEOUT));
    failOver(cluster::powerOff, _ -> {});
  }

  private void failOver(Consumer<JvmNode> fault, Consumer<JvmNode> repair) {
    var old = awaitLeader();
    fault.accept(old);
    awaitWrites(cluster.awaitPrimary(cluster.others(old), TIMEOUT));
    repair.accept(old);
  }

  private void eachWayTo(JvmNode node, BiConsumer<Integer, Integer> action) {
    cluster.others(node).forEach(it -> action.accept(cluster.number(it), cluster.number(node)));
  }

  private void powerOn(JvmNode node) {
    cluster.network().renew(cluster.number(node));
    ip.boot(cluster.number(node));
    node.start();
  }

  private JvmNode awaitLeader() {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    awaitWrites(leader);
    return leader;
  }

  /** The client's neighbor cache would take far longer to correct itself without announcements. */
  private void awaitWrites(JvmNode leader) {
    cluster.await("the addresses on " + leader, TIMEOUT, () -> ip.isOn(cluster.number(leader)));
    for (var address : ip.addresses()) {
      cluster.await(
          "a write through " + address, Duration.ofSeconds(10), () -> writes(address, leader));
    }
  }

  private boolean writes(String address, JvmNode leader) {
    try (var link = ip.target(address).connect()) {
      return link.ask("SELECT current_setting('data_directory'), lo_create(0)")
          .equals(leader.dataDir().toString());
    } catch (SQLException e) {
      return false;
    }
  }
}
