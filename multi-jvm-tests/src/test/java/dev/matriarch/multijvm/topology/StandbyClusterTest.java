package dev.matriarch.multijvm.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.client.WriteHistory;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.store.PatroniMember;
import dev.matriarch.testkit.ClusterView;
import dev.matriarch.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster that replicates another one. */
@Tag("topology")
class StandbyClusterTest {
  private static final ClusterSettings STRICT =
      TestCluster.quorumMode().with("synchronous_mode_strict", "true");
  private static final ClusterSettings ASYNCHRONOUS =
      TestCluster.quorumMode().with("synchronous_mode", "false");

  @Test
  void twoClustersSwapTwiceUnderLoadWithoutLossOrRewind() {
    try (var east = TestCluster.onLoopback("swap-east", 2, STRICT);
        var west = TestCluster.onLoopback("swap-west", 2, following(STRICT, east))) {
      east.startAll();
      west.startAll();
      var first = east.awaitHealthy();
      var follower = awaitStandby(west, west.nodes());
      assertThat(follower.rest().get("/standby-leader").ok()).isTrue();
      awaitStream(east, follower.name() + "@%");
      follower.operate("edit-config", "--force", "-s", "standby_cluster.application_name=dr west");
      awaitStream(east, "dr west");
      assertThat(follower.rest().get("/leader").ok()).isTrue();
      assertThat(follower.rest().get("/primary").ok()).isFalse();
      assertThat(follower.rest().metric("patroni_standby_leader")).contains(1.0);
      assertThat(follower.operate("list")).contains("Standby Leader");
      assertThat(follower.rest().post("/check-source", "", TestCluster.TIMEOUT).body())
          .contains("still accepts writes");
      assertRefused(
          first,
          "{\"host\": \"127.0.0.1\", \"port\": %d}".formatted(FreePorts.next()),
          "could not connect");
      assertRefused(first, section(east), "a member of this cluster");
      assertRefused(first, "{\"host\": \"a b\"}", "is not a comma-separated list of hosts");
      var all = Stream.concat(east.nodes().stream(), west.nodes().stream()).toList();
      var marks = all.stream().collect(Collectors.toMap(it -> it, JvmNode::logMark));

      var writes = WriteHistory.of(all, first);
      try (writes) {
        swap(east, west, writes);
        swap(west, east, writes);
      }
      assertThat(writes.twoWriters()).isEmpty();
      assertThat(writes.unexplainedLosses(east.leader())).isEmpty();
      marks.forEach((node, mark) ->
          assertThat(node.logSince(mark))
              .noneMatch(
                  it -> it.contains("running pg_rewind") || it.contains("creating a replica")));
      assertThat(east.leader().operate("history")).contains("the standby cluster was promoted");
    }
  }

  private static void swap(TestCluster from, TestCluster to, WriteHistory writes) {
    from.awaitQuorum(from.leader(), 1);
    awaitRow(from, writes);
    assertThat(
            from.leader()
                .operate(
                    "demote-cluster",
                    "--force",
                    "--host",
                    hosts(to),
                    "--port",
                    ports(to),
                    "--application-name",
                    "dr"))
        .contains("Success");
    assertThat(to.node(1).operate("promote-cluster", "--force"))
        .contains("accepts no writes", "has all of its WAL", "Success");
    awaitRow(to, writes);
    to.awaitHealthy();
    awaitStandby(from, from.nodes());
    awaitStream(to, "dr");
  }

  private static void awaitStream(TestCluster source, String name) {
    var query =
        "SELECT state FROM pg_stat_replication WHERE application_name LIKE '%s'".formatted(name);
    source.await(
        "a stream named " + name,
        TestCluster.TIMEOUT,
        () -> source.leader().query(query).equals(List.of("streaming")));
  }

  @Test
  void aStandbyClusterSurvivesFailoversOfTheSourceAndItsOwn() {
    try (var east = TestCluster.onLoopback("source-east", 3, ASYNCHRONOUS);
        var west = TestCluster.onLoopback("source-west", 3, following(ASYNCHRONOUS, east));
        var other = TestCluster.onLoopback("source-other", 1, ASYNCHRONOUS)) {
      // One after the other: seven agents that start at once starve each other.
      east.startAll();
      var primary = east.awaitHealthy();
      west.startAll();
      primary.execute("CREATE TABLE t AS SELECT 1 AS n");
      awaitSum(east, "1");
      awaitSum(west, "1");
      var leader = awaitStandby(west, west.nodes());
      other.startAll();
      other.awaitHealthy();
      assertRefused(leader, section(other), "belongs to another cluster");

      // The standby cluster receives a row that the source's failover loses.
      var senders =
          primary.query(
              "SELECT pid FROM pg_stat_replication WHERE application_name NOT LIKE '%@%'");
      senders.forEach(it -> OsProcess.require(List.of("kill", "-STOP", it)));
      primary.execute("INSERT INTO t VALUES (10)");
      awaitSum(west, "11");
      primary.crash();
      var next = east.awaitHealthy(east.others(primary));
      next.execute("INSERT INTO t VALUES (100)");
      awaitSum(west, "101");
      assertThat(west.nodes())
          .allMatch(node -> node.log().stream().anyMatch(it -> it.contains("running pg_rewind")));

      leader = awaitStandby(west, west.nodes());
      leader.crash();
      var successor = awaitStandby(west, west.others(leader));
      leader.start();
      awaitStandby(west, west.nodes());
      assertThat(successor.operate("restart", "--rolling", "--force")).contains("Switching over");
      assertThat(awaitStandby(west, west.nodes())).isNotEqualTo(successor);
      next.execute("INSERT INTO t VALUES (1000)");
      awaitSum(west, "1101");

      east.others(primary).forEach(JvmNode::crash);
      west.await(
          "the alarm",
          TestCluster.TIMEOUT,
          () -> successor.rest().get("/cluster").body().contains("could not connect to"));
      assertThat(successor.operate("promote-cluster", "--force"))
          .contains("The source is unreachable", "Success");
      west.awaitHealthy().execute("INSERT INTO t VALUES (10000)");
      awaitSum(west, "11101");
    }
  }

  @Test
  void twoClustersSwapByTheirArchivesAlone() {
    try (var east = TestCluster.onLoopback("archive-east", 1, ASYNCHRONOUS);
        var west = TestCluster.onLoopback("archive-west", 2, ASYNCHRONOUS)) {
      var eastArchive = archiving(east);
      var westArchive = archiving(west);
      east.startAll();
      var primary = east.awaitHealthy();
      primary.execute("CREATE TABLE t AS SELECT 1 AS n");
      var backup = eastArchive.resolve("backup");
      OsProcess.require(
          List.of(
              "runuser",
              "-u",
              "postgres",
              "--",
              "env",
              "PGPASSFILE=" + primary.folder().resolve("pgpass"),
              PostgresPrograms.usual().folder() + "/pg_basebackup",
              "-c",
              "fast",
              "-h",
              "127.0.0.1",
              "-p",
              ports(east),
              "-U",
              "replicator",
              "-D",
              backup.toString()));
      for (var node : west.nodes()) {
        node.edit(
            "  dcs:\n",
            "  dcs:\n    standby_cluster: {restore_command: '%s', create_replica_methods: [unpack]}\n"
                .formatted(restore(eastArchive)));
        node.edit(
            "\npostgresql:\n",
            "\npostgresql:\n  unpack: {command: 'cp -aT %s %s', no_params: true}\n"
                .formatted(backup, node.dataDir()));
      }
      west.startAll();
      awaitSum(west, "1");

      primary.execute("INSERT INTO t VALUES (10)");
      primary.operate("demote-cluster", "--force", "--restore-command", restore(westArchive));
      var end = primary.query("SELECT pg_last_wal_replay_lsn()").getFirst();
      west.await(
          "the last WAL",
          TestCluster.TIMEOUT,
          () ->
              west.nodes().stream()
                  .allMatch(it ->
                      it.tryQuery("SELECT 1 WHERE pg_last_wal_replay_lsn() >= '%s'".formatted(end))
                          .isPresent()));
      assertThat(west.node(1).operate("list")).contains("in archive recovery");
      assertThat(west.node(1).operate("promote-cluster", "--force")).contains("WAL archive only");
      var promoted = west.awaitHealthy();
      promoted.execute("INSERT INTO t VALUES (100)");
      promoted.query("SELECT pg_switch_wal()");
      awaitSum(east, "111");
    }
  }

  @Test
  void withEtcdItSharesAStandbyClusterWithPatroni() {
    assumeTrue(EtcdServers.isPossible() && PatroniMember.isPossible(), "needs etcd and Patroni");
    var slow = ClusterSettings.small(Duration.ofSeconds(8)).with("retry_timeout", "3");
    try (var east = TestCluster.onLoopback("mixed-east", 1, ASYNCHRONOUS);
        var west = TestCluster.onLoopback("mixed-west", 2, following(slow, east))) {
      var etcd = west.useOwnEtcd();
      east.startAll();
      var primary = east.awaitHealthy();
      primary.execute("CREATE TABLE t AS SELECT 1 AS n");
      var ours = west.node(1);
      var theirs = west.node(2);
      var patroni =
          PatroniMember.with(
              theirs.name(),
              theirs.place(),
              west.folder(),
              PatroniMember.file(
                  theirs.name(), theirs.place(), west.folder(), etcd, following(slow, east)));
      patroni.start();
      west.await(
          "Patroni as the leader",
          TestCluster.TIMEOUT,
          () -> theirs.rest().get("/standby-leader").ok());
      ours.start();
      assertThat(awaitStandby(west, List.of(ours))).isEqualTo(theirs);
      for (var next : List.of(ours, theirs, ours)) {
        // An older Patroni does not say that it streams; the leader's next probe finds that out.
        west.await(
            "the leader to see " + next,
            TestCluster.TIMEOUT,
            () ->
                next.equals(ours)
                    || ours.rest()
                        .self()
                        .filter(it -> it.at("/replication/0/state").asText().equals("streaming"))
                        .isPresent());
        var body =
            "{\"leader\": \"%s\", \"candidate\": \"%s\"}"
                .formatted(west.others(next).getFirst(), next);
        assertThat(ours.rest().post("/switchover", body, TestCluster.TIMEOUT).body())
            .contains("Successfully");
        primary.execute("INSERT INTO t VALUES (10)");
        awaitSum(west, primary.query("SELECT sum(n) FROM t").getFirst());
        assertThat(awaitStandby(west, List.of(ours))).isEqualTo(next);
      }
      ours.operate("pause", "--wait");
      assertThat(ours.stop(TestCluster.TIMEOUT)).isZero();
      west.await(
          "the end of the lease in the pause",
          TestCluster.TIMEOUT,
          () -> theirs.rest().self().filter(it -> it.has("cluster_unlocked")).isPresent());
      ours.start();
      assertThat(awaitStandby(west, List.of(ours))).isEqualTo(ours);
      ours.operate("resume", "--wait");
      ours.operate("promote-cluster", "--force");
      ours.execute("INSERT INTO t VALUES (100)");
      awaitSum(west, "131");
    }
  }

  private static Path archiving(TestCluster cluster) {
    var archive = cluster.folder().resolve("archive");
    OsProcess.require(List.of("install", "-d", "-o", "postgres", archive.toString()));
    var lines =
        "    archive_mode: 'on'\n    archive_command: 'cp %%p %1$s/new && mv %1$s/new %1$s/%%f'\n"
            .formatted(archive);
    cluster
        .nodes()
        .forEach(
            it -> it.edit("    unix_socket_directories:", lines + "    unix_socket_directories:"));
    return archive;
  }

  private static String restore(Path archive) {
    return "cp %s/%%f %%p".formatted(archive);
  }

  private static ClusterSettings following(ClusterSettings settings, TestCluster source) {
    return settings.with("standby_cluster", section(source));
  }

  private static String section(TestCluster source) {
    return "{\"host\": \"%s\", \"port\": \"%s\"}".formatted(hosts(source), ports(source));
  }

  private static String hosts(TestCluster cluster) {
    return String.join(",", Collections.nCopies(cluster.nodes().size(), "127.0.0.1"));
  }

  private static String ports(TestCluster cluster) {
    return cluster.nodes().stream()
        .map(it -> Integer.toString(it.place().postgresPort()))
        .collect(Collectors.joining(","));
  }

  private static void assertRefused(JvmNode node, String section, String reason) {
    var before = node.rest().get("/config").body();
    var answer =
        node.rest()
            .patch("/config", "{\"standby_cluster\": %s}".formatted(section), TestCluster.TIMEOUT);
    assertThat(answer.ok()).isFalse();
    assertThat(answer.body()).contains(reason);
    assertThat(node.rest().get("/config").body()).isEqualTo(before);
  }

  /**
   * Waits until these members see one standby leader, and all other reachable members streaming.
   */
  private static JvmNode awaitStandby(TestCluster cluster, List<JvmNode> living) {
    Function<JvmNode, List<ClusterView.Member>> heard =
        node ->
            TestCluster.view(node).stream()
                .flatMap(it -> it.members().stream())
                .filter(it -> !it.state().equals("not heard"))
                .toList();
    Supplier<List<JvmNode>> leaders =
        () -> cluster.nodes().stream().filter(it -> it.rest().get("/standby-leader").ok()).toList();
    cluster.await(
        "a standby cluster that streams",
        TestCluster.TIMEOUT,
        () ->
            leaders.get().size() == 1
                && living.stream()
                    .map(heard)
                    .allMatch(all ->
                        all.size() >= living.size()
                            && all.stream()
                                .allMatch(it ->
                                    it.state().equals("streaming") || isOlderPatroni(cluster, it))
                            && all.stream().map(ClusterView.Member::timeline).distinct().count()
                                == 1));
    return leaders.get().getFirst();
  }

  /** Patroni 3.0 does not report whether it streams. */
  private static boolean isOlderPatroni(TestCluster cluster, ClusterView.Member member) {
    return member.state().equals("running")
        && cluster.nodes().stream()
            .anyMatch(it -> it.name().equals(member.name()) && !it.isAgentAlive());
  }

  private static void awaitRow(TestCluster cluster, WriteHistory writes) {
    var since = System.nanoTime();
    cluster.await(
        "a row", TestCluster.TIMEOUT, () -> writes.firstSince(cluster.nodes(), since).isPresent());
  }

  private static void awaitSum(TestCluster cluster, String sum) {
    cluster.await(
        "the sum " + sum,
        TestCluster.TIMEOUT,
        () ->
            cluster.nodes().stream()
                .allMatch(it -> it.tryQuery("SELECT sum(n) FROM t").equals(Optional.of(sum))));
  }
}
