package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster switches from etcd to the built-in election under write load. */
@Tag("etcd")
class LeaveEtcdTest {
  /** Long enough for all three agents to restart their actor systems at once on one machine. */
  private static final Duration LEASE = Duration.ofSeconds(20);

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<Integer> HOSTS = List.of(4);
  private static final int LEFT = 200;
  private static final int BY_ETCD = 412;

  private TestCluster cluster;
  private EtcdServers etcd;

  @BeforeEach
  void makeBoth() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster = TestCluster.onVirtualNetwork("leave-etcd", 3);
    etcd = EtcdServers.start(HOSTS, cluster.network()::join, cluster.folder());
    cluster.useEtcd(etcd.hosts());
    cluster.startAll();
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  /**
   * Replication stays synchronous throughout, and no commit is lost when the primary dies
   * afterwards.
   */
  @Test
  void thePrimaryKeepsRunningAndNoLongerNeedsEtcd() {
    commitsWait();
    var trial = Trial.on(cluster);
    var leader = cluster.leader();
    var timeline = cluster.timeline();
    var began = System.nanoTime();
    System.out.println(leader.operate("leave-etcd", "--force"));
    System.out.printf(
        "left after %d ms, longest pause of writes %d ms%n",
        Duration.ofNanos(System.nanoTime() - began).toMillis(),
        trial.writes().longestGapSince(began).toMillis());
    cluster.hasLeftEtcd();
    HOSTS.forEach(etcd::kill);
    Await.holdsFor(LEASE.plusSeconds(5), leader.rest()::isPrimary, cluster::state);
    trial.verify();
    assertThat(cluster.leader()).isEqualTo(leader);
    assertThat(cluster.timeline()).isEqualTo(timeline);

    beginAnew(leader); // with a file that names nothing but etcd
    try (var after = Trial.on(cluster)) {
      var old = cluster.leader();
      old.crash();
      cluster.awaitPrimary(cluster.others(old), PATIENCE);
      old.start();
      after.verify();
    }

    cluster.nameMembers(etcd.hosts());
    cluster.nodes().forEach(this::beginAnew);
    try (var last = Trial.on(cluster)) {
      last.verify();
    }
  }

  /** The new leader must have every commit, without help from the old one. */
  @Test
  void aPrimaryThatDiesAsSoonAsItHasLeftIsReplacedWithAllCommits() {
    commitsWait();
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      leaves(leader);
      awaitLine(leader, "the cluster has left etcd");
      var died = System.nanoTime();
      leader.crash();
      cluster.awaitPrimary(cluster.others(leader), PATIENCE);
      System.out.printf(
          "left, and dead at once: replaced after %d ms%n",
          Duration.ofNanos(System.nanoTime() - died).toMillis());
      leader.start();
      cluster.hasLeftEtcd();
      trial.verify();
    }
  }

  /** A frozen agent blocks the switch, and the leader dies before it is complete. */
  @Test
  void aLeaderThatDiesWhileLeavingIsReplacedThroughEtcdAndAfterwardsByTheElection() {
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var hangs = cluster.others(leader).getLast();
      hangs.freezeAgent();
      leavesUntil(trial, leader, "is unreachable at");
      hangs.thawAgent();
      isReplaced(leader);
      assertThat(progress(leader)).isEqualTo(BY_ETCD);
      trial.verify();
    }
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      leavesUntil(trial, leader, "the cluster has left etcd");
      isReplaced(leader);
      assertThat(progress(leader)).isEqualTo(LEFT);
      cluster.hasLeftEtcd();
      trial.verify();
    }
  }

  /**
   * The replica becomes a voter, loses access to etcd, and dies before it learns that the switch is
   * complete.
   */
  @Test
  void aReplicaThatMissedTheMarkReadsItWhenItIsBack() {
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var misses = cluster.others(leader).getFirst();
      var hangs = cluster.others(leader).getLast();
      hangs.freezeAgent();
      leaves(leader);
      awaitLine(leader, "preparing to leave etcd: %s is unreachable at".formatted(hangs));
      HOSTS.forEach(it -> cluster.network().cutWay(it, cluster.number(misses)));
      hangs.thawAgent();
      awaitLine(leader, "the cluster has left etcd");
      assertThat(progress(misses)).isNotEqualTo(LEFT);
      misses.crash();
      HOSTS.forEach(it -> cluster.network().openWay(it, cluster.number(misses)));
      misses.start();
      cluster.await("it goes by the members", PATIENCE, () -> progress(misses) == LEFT);
      cluster.hasLeftEtcd();
      trial.verify();
    }
  }

  @Test
  void aMemberThatWasDownWhenTheOthersLeftSaysWhatToWriteIntoItsFile() {
    var leader = cluster.awaitHealthy();
    var down = cluster.others(leader).getLast();
    assertThat(down.stop(PATIENCE)).isZero();
    cluster.await(
        "etcd has forgotten " + down,
        PATIENCE,
        () -> TestCluster.view(leader).filter(it -> it.member(down.name()).isEmpty()).isPresent());
    System.out.println(leader.operate("leave-etcd", "--force"));
    down.start();
    awaitLine(down, "without this member. In the configuration file, add 'members: {");

    cluster.hasLeftEtcd();
    cluster.nameMembers(etcd.hosts());
    for (var node : cluster.nodes()) {
      assertThat(node.stop(PATIENCE)).isZero();
      node.start();
      cluster.await("a primary", PATIENCE, () -> cluster.primary(cluster.nodes()).isPresent());
    }
    cluster.awaitHealthy();
    try (var trial = Trial.on(cluster)) {
      trial.verify();
    }
  }

  private void commitsWait() {
    var leader = cluster.awaitHealthy();
    var settings = "{\"synchronous_mode\": \"quorum\", \"ttl\": %d}".formatted(LEASE.toSeconds());
    var answer = leader.rest().patch("/config", settings, PATIENCE);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    cluster.await(
        "commits wait for standbys",
        PATIENCE,
        () -> cluster.withRole(leader, "quorum_standby").size() == 2);
  }

  private void leavesUntil(Trial trial, JvmNode leader, String line) {
    trial.writes().expectLossOf(leader);
    leaves(leader);
    awaitLine(leader, line);
    leader.crash();
  }

  /** Does not wait, because the agent may restart its actor system before the response is read. */
  private static void leaves(JvmNode leader) {
    Thread.ofVirtual().start(() -> leader.rest().post("/leave-store", "{}", PATIENCE));
  }

  private void awaitLine(JvmNode node, String line) {
    cluster.await(line, PATIENCE, () -> node.log().stream().anyMatch(it -> it.contains(line)));
  }

  private void isReplaced(JvmNode leader) {
    cluster.awaitPrimary(cluster.others(leader), PATIENCE);
    leader.start();
    cluster.await("all agents go by the same", PATIENCE, this::isSettled);
  }

  private boolean isSettled() {
    var all = cluster.nodes().stream().map(LeaveEtcdTest::progress).distinct().toList();
    return all.equals(List.of(LEFT)) || all.equals(List.of(BY_ETCD));
  }

  private static int progress(JvmNode node) {
    return node.rest().post("/leave-store", "{\"progress\": true}", PATIENCE).status();
  }

  private void beginAnew(JvmNode node) {
    assertThat(node.stop(PATIENCE)).isZero();
    node.start();
    cluster.awaitHealthy();
  }
}
