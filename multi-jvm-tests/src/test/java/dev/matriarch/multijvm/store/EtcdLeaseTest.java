package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.trial.Trial;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Three agents with the leader lease in a three-member etcd, each on its own host. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("etcd")
class EtcdLeaseTest {
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final Duration PATIENCE = Duration.ofSeconds(40);
  private static final List<Integer> HOSTS = List.of(4, 5, 6);

  private TestCluster cluster;
  private EtcdServers etcd;

  @BeforeAll
  void makeBoth() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster = TestCluster.onVirtualNetwork("etcd-lease", 3);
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

  @Test
  void aDeadHostIsReplacedAfterTheLeaseAndFollowsWhenItIsBack() {
    try (var trial = Trial.on(cluster)) {
      var old = cluster.leader();
      var others = cluster.others(old);
      trial.writes().expectLossOf(old);
      var died = System.nanoTime();
      old.crash();
      var took = firstRow(trial, others, died);
      report("host dead to first row", took);
      assertThat(took).as("nobody leads before the lease is over").isGreaterThan(TTL.dividedBy(2));
      old.start();
      trial.verify();
      assertThat(cluster.leader()).isNotEqualTo(old);
      assertThat(old.operate("events", "-f", "tsv"))
          .containsOnlyOnce("was promoted to primary on timeline %d:".formatted(cluster.timeline()))
          .doesNotContain("are missing");
    }
  }

  @Test
  void restartAgentKeepsTheLeaderAndItsSessions() {
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      // The restart begins while a longer lease is running down.
      setLease(TTL.multipliedBy(6));
      Await.holdsFor(TTL, leader.rest()::isPrimary, cluster::state);
      setLease(TTL);
      var guarded = leader.guarded();
      var session = trial.writes().lastOf(leader).orElseThrow().session();
      System.out.println(leader.operate("restart-agent", leader.name(), "--force"));
      trial.verify();
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(leader.guarded()).isEqualTo(guarded);
      assertThat(trial.writes().firstOfLaterSession(session)).isEmpty();
    }
  }

  @Test
  void anOperatorAsksAnyMemberToSwitchOverAndNothingIsLost() {
    try (var trial = Trial.on(cluster)) {
      var old = cluster.leader();
      var timeline = cluster.timeline();
      var candidate = cluster.others(old).getFirst();
      var asked = System.nanoTime();
      var answer =
          cluster
              .others(old)
              .getLast()
              .rest()
              .post(
                  "/switchover",
                  "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(old, candidate),
                  ANSWER);
      assertThat(answer.body()).isEqualTo("Successfully switched over to \"%s\"", candidate);
      var _ = firstRow(trial, List.of(candidate), asked);
      report("switchover, longest pause of writes", trial.writes().longestGapSince(asked));
      trial.verify();
      assertThat(cluster.leader()).isEqualTo(candidate);
      assertThat(cluster.timeline()).isEqualTo(timeline + 1);
    }
  }

  /** With a longer lease: an agent needs seconds to start. */
  @Test
  void aLeaderWhoseAgentRestartsWithinTheLeaseStaysTheLeader() {
    setLease(TTL.multipliedBy(6));
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var timeline = cluster.timeline();
      Await.holdsFor(TTL, leader.rest()::isPrimary, cluster::state); // the new lease is in force
      leader.killAgent();
      leader.start();
      trial.verify();
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(cluster.timeline()).isEqualTo(timeline);
    } finally {
      setLease(TTL);
    }
  }

  private void setLease(Duration ttl) {
    configure("{\"ttl\": %d}".formatted(ttl.toSeconds()));
  }

  private void configure(String settings) {
    var answer = cluster.awaitHealthy().rest().patch("/config", settings, ANSWER);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
  }

  /** The primary keeps running because all possible successors confirm it. */
  @Tag("timing-cluster")
  @Test
  void inFailsafeModeWritesContinueWithoutEtcd() {
    configure("{\"failsafe_mode\": true}");
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var timeline = cluster.timeline();
      cluster.await(
          "all members are to be asked",
          PATIENCE,
          () ->
              cluster.nodes().stream().allMatch(it -> namesAll(it.rest().get("/failsafe").body())));
      var began = System.nanoTime();
      HOSTS.forEach(etcd::kill);
      try {
        Await.holdsFor(TTL.multipliedBy(4), leader.rest()::isPrimary, cluster::state);
        assertThat(leader.rest().get("/patroni").body())
            .contains("\"failsafe_mode_is_active\": true");
      } finally {
        HOSTS.forEach(etcd::startAgain);
      }
      etcd.awaitLeader(HOSTS);
      Await.holdsFor(TTL.multipliedBy(2), leader.rest()::isPrimary, cluster::state);
      trial.verify();
      report("all of etcd away, longest pause", trial.writes().longestGapSince(began));
      assertThat(trial.writes().longestGapSince(began)).isLessThan(TTL);
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(cluster.timeline()).isEqualTo(timeline);
    } finally {
      configure("{\"failsafe_mode\": null}");
    }
  }

  @Test
  void inAPauseThePrimaryOutlivesEtcdAndIsFollowedAfterwards() {
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var timeline = cluster.timeline();
      configure("{\"pause\": true}");
      cluster.await(
          "the primary may outlive its lease",
          PATIENCE,
          () -> leader.rest().get("/patroni").body().contains("\"unbound\": true"));
      HOSTS.forEach(etcd::kill);
      try {
        Await.holdsFor(TTL.multipliedBy(3), leader::isPostgresRunning, cluster::state);
        var late = System.nanoTime();
        cluster.await(
            "a row without etcd",
            PATIENCE,
            () -> trial.writes().firstSince(List.of(leader), late).isPresent());
      } finally {
        HOSTS.forEach(etcd::startAgain);
      }
      etcd.awaitLeader(HOSTS);
      cluster.await("it leads again", PATIENCE, leader.rest()::isPrimary);
      configure("{\"pause\": null}");
      trial.verify();
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(cluster.timeline()).isEqualTo(timeline);
    }
  }

  @Test
  void resumeIsRefusedWhileThePrimaryRunsWithoutItsAgent() {
    var leader = cluster.awaitHealthy();
    var other = cluster.others(leader).getFirst();
    configure("{\"pause\": true}");
    cluster.await(
        "the primary may outlive its lease",
        PATIENCE,
        () -> leader.rest().get("/patroni").body().contains("\"unbound\": true"));
    var _ = leader.stop(PATIENCE);

    var refused = other.rest().patch("/config", "{\"pause\": null}", ANSWER);
    leader.start();
    cluster.awaitHealthy();
    var accepted = other.rest().patch("/config", "{\"pause\": null}", ANSWER);

    assertThat(refused.status()).isEqualTo(409);
    assertThat(refused.body()).contains("the agent of %s is unreachable".formatted(leader));
    assertThat(accepted.status()).as(accepted.body()).isEqualTo(200);
    cluster.await("the primary is bound to its lease again", PATIENCE, this::isBound);
  }

  /**
   * Whether etcd no longer marks the primary as running without a lease. That mark would prevent a
   * failover in the next test.
   */
  private boolean isBound() {
    var all = "{\"key\": \"AA==\", \"range_end\": \"AA==\"}";
    var answer = new Rest(etcd.places().getFirst()).post("/v3/kv/range", all, ANSWER);
    return answer.status() == 200
        && Pattern.compile("\"value\":\"([^\"]*)\"")
            .matcher(answer.body())
            .results()
            .map(it -> new String(Base64.getDecoder().decode(it.group(1)), StandardCharsets.UTF_8))
            .noneMatch(it -> it.contains("\"unbound\""));
  }

  private boolean namesAll(String members) {
    return cluster.nodes().stream().allMatch(it -> members.contains("\"" + it.name() + "\""));
  }

  @Test
  void aFrozenLeaderOfEtcdCostsNothing() {
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var timeline = cluster.timeline();
      var frozen = etcd.awaitLeader(HOSTS);
      var began = System.nanoTime();
      etcd.freeze(frozen);
      try {
        Await.holdsFor(TTL.multipliedBy(2), leader.rest()::isPrimary, cluster::state);
      } finally {
        etcd.thaw(frozen);
      }
      trial.verify();
      report("etcd's leader frozen, longest pause", trial.writes().longestGapSince(began));
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(cluster.timeline()).isEqualTo(timeline);
    }
  }

  @Test
  void withoutEtcdThereIsNoPrimaryAndTheClusterRecoversWhenItReturns() {
    try (var trial = Trial.on(cluster)) {
      HOSTS.forEach(etcd::freeze);
      try {
        cluster.await(
            "PostgreSQL stops with the lease",
            PATIENCE,
            () -> cluster.nodes().stream().noneMatch(it -> it.rest().isPrimary()));
      } finally {
        HOSTS.forEach(etcd::thaw);
      }
      trial.verify();
    }
  }

  private Duration firstRow(Trial trial, List<JvmNode> nodes, long since) {
    cluster.await(
        "a row on one of " + nodes,
        PATIENCE,
        () -> trial.writes().firstSince(nodes, since).isPresent());
    var first = trial.writes().firstSince(nodes, since).orElseThrow();
    return Duration.ofNanos(first.acknowledged() - since);
  }

  private static void report(String what, Duration took) {
    System.out.printf("%s: %d ms%n", what, took.toMillis());
  }
}
