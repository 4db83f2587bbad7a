package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.client.WriteHistory;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Synchronous replication with the leader lease in etcd: no acknowledged row is lost. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("etcd")
class SynchronousEtcdTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final Duration PATIENCE = Duration.ofSeconds(40);
  private static final List<Integer> HOSTS = List.of(4, 5, 6);

  private TestCluster cluster;
  private EtcdServers etcd;

  /** The {@code synchronous_mode}. */
  enum Mode {
    QUORUM("quorum", "quorum_standby", 2),
    ON("on", "sync_standby", 1);

    private final String yaml;
    private final String role;
    private final int standbys;

    /**
     * Describes a mode.
     *
     * @param standbys how many of the two standbys are synchronous
     */
    Mode(String yaml, String role, int standbys) {
      this.yaml = yaml;
      this.role = role;
      this.standbys = standbys;
    }
  }

  @BeforeAll
  void makeBoth() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster = TestCluster.onVirtualNetwork("etcd-synchronous", 3);
    etcd = EtcdServers.start(HOSTS, cluster.network()::join, cluster.folder());
    cluster.useEtcd(etcd.hosts());
  }

  @AfterAll
  void end() {
    cluster.close();
  }

  @BeforeEach
  void startWhatIsDown() {
    cluster.startAll();
  }

  private void set(String settings) {
    var answer = cluster.awaitHealthy().rest().patch("/config", settings, ANSWER);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
  }

  private JvmNode begin(Mode mode) {
    return begin(mode, false);
  }

  private JvmNode begin(Mode mode, boolean strict) {
    set(
        "{\"synchronous_mode\": \"%s\", \"synchronous_mode_strict\": %s}"
            .formatted(mode.yaml, strict));
    var leader = cluster.awaitHealthy();
    awaitSet(leader, mode);
    return leader;
  }

  private void awaitSet(JvmNode leader, Mode mode) {
    cluster.await(
        "standbys with the role " + mode.role,
        PATIENCE,
        () -> cluster.withRole(leader, mode.role).size() == mode.standbys);
  }

  @ParameterizedTest
  @EnumSource
  void aDeadHostIsReplacedAndNothingAcknowledgedIsLost(Mode mode) {
    var old = begin(mode);
    try (var writes = writes(old)) {
      var others = cluster.others(old);
      var may = cluster.withRole(old, mode.role);
      var died = System.nanoTime();
      old.crash();
      var took = firstRow(writes, others, died);
      System.out.printf("%s: host dead to first row: %d ms%n", mode, took.toMillis());
      assertThat(cluster.primary(others)).hasValueSatisfying(it -> assertThat(may).contains(it));
      old.start();
      judge(writes);
      awaitSet(cluster.leader(), mode);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aSwitchoverLosesNothing(Mode mode) {
    var old = begin(mode);
    try (var writes = writes(old)) {
      var candidate = cluster.withRole(old, mode.role).getFirst();
      var asked = System.nanoTime();
      var answer =
          old.rest()
              .post(
                  "/switchover",
                  "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(old, candidate),
                  ANSWER);
      assertThat(answer.body()).isEqualTo("Successfully switched over to \"%s\"", candidate);
      var _ = firstRow(writes, List.of(candidate), asked);
      assertThat(candidate.query("SHOW synchronous_standby_names"))
          .as("the first commit has waited for a standby")
          .doesNotContain("");
      System.out.printf(
          "%s: switchover, longest pause of writes: %d ms%n",
          mode, writes.longestGapSince(asked).toMillis());
      judge(writes);
      awaitSet(cluster.leader(), mode);
    }
  }

  @Test
  void aLeaderWithoutItsAgentIsReplacedAndNothingAcknowledgedIsLost() {
    var old = begin(Mode.QUORUM);
    try (var writes = writes(old)) {
      var fault = System.nanoTime();
      old.killAgent();
      var _ = firstRow(writes, cluster.others(old), fault);
      old.start();
      judge(writes);
      awaitSet(cluster.leader(), Mode.QUORUM);
    }
  }

  @Test
  void inStrictModeWritesWaitForAStandbyAlsoAfterAFailover() {
    var old = begin(Mode.ON, true);
    try (var writes = writes(old)) {
      var successor = cluster.withRole(old, Mode.ON.role).getFirst();
      // Crash the other standby first, or it would become synchronous in the successor's place.
      cluster.others(old).stream().filter(it -> !it.equals(successor)).forEach(JvmNode::crash);
      successor.crash();
      var alone = System.nanoTime();
      assertNothingIsAcknowledged(writes, alone);
      old.crash();
      successor.start();
      cluster.await(successor + " as primary", PATIENCE, () -> isPromoted(successor));
      assertNothingIsAcknowledged(writes, alone);
      cluster.startAll();
      var _ = firstRow(writes, List.of(successor), alone);
      judge(writes);
    }
  }

  private static boolean isPromoted(JvmNode node) {
    return node.rest().self().filter(it -> it.path("role").asText().equals("primary")).isPresent();
  }

  private void assertNothingIsAcknowledged(WriteHistory writes, long since) {
    Await.holdsFor(
        Duration.ofSeconds(1),
        () -> writes.firstSince(cluster.nodes(), since).isEmpty(),
        () -> "acknowledged without a standby: " + writes.firstSince(cluster.nodes(), since));
  }

  private WriteHistory writes(JvmNode leader) {
    var writes = WriteHistory.of(cluster, leader);
    cluster.await("the first row", PATIENCE, () -> !writes.rows().isEmpty());
    return writes;
  }

  private void judge(WriteHistory writes) {
    var leader = cluster.awaitHealthy();
    writes.close();
    assertThat(writes.twoWriters()).as("two primaries at a time").isEmpty();
    assertThat(writes.unexplainedLosses(leader)).as("lost rows").isEmpty();
  }

  private Duration firstRow(WriteHistory writes, List<JvmNode> nodes, long since) {
    cluster.await(
        "a row on one of " + nodes, PATIENCE, () -> writes.firstSince(nodes, since).isPresent());
    var first = writes.firstSince(nodes, since).orElseThrow();
    return Duration.ofNanos(first.acknowledged() - since);
  }
}
