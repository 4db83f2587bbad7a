package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.store.EtcdServers;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A former primary returns while it and the new leader have the only copies of some commits. */
@Tag("failover")
class RewindWaitTest {
  private static final String REWINDS = "running pg_rewind against";
  private static final String ROWS = "SELECT count(*) FROM acknowledged";

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFormerPrimaryIsNotRewoundWhileAStandbyCatchesUpAndLeadsIfTheLeaderIsLost(boolean withEtcd)
      throws IOException {
    assumeTrue(!withEtcd || EtcdServers.isPossible(), "needs etcd");
    var settings =
        TestCluster.quorumMode()
            .with("synchronous_mode_strict", "true")
            .with("synchronous_catchup_timeout", "300");
    try (var cluster = TestCluster.onLoopback("rewind-wait-" + withEtcd, 3, settings)) {
      if (withEtcd) {
        var _ = cluster.useOwnEtcd();
      }
      cluster.startAll();
      var former = cluster.awaitHealthy();
      cluster.awaitQuorum(former, 2);
      var next = cluster.others(former).getFirst();
      var slow = cluster.others(former).getLast();
      var waiting = "waiting for %s to replace this member in the synchronous set".formatted(slow);

      try (var _ = new SlowWalReads(slow)) {
        leaveBehind(cluster, former, slow);
        former.execute("CREATE TABLE acknowledged AS SELECT generate_series(1, 100) AS n");
        freezeSender(former, next);
        former.execute("SET synchronous_commit = local; CREATE TABLE diverged AS SELECT 1 AS n");
        former.crash();
        cluster.awaitPrimary(List.of(next), TestCluster.TIMEOUT);

        var mark = former.logMark();
        former.start();
        cluster.await(
            "the wait or the rewind",
            TestCluster.TIMEOUT,
            () -> next.rest().get("/cluster").body().contains(waiting) || rewinds(former, mark));
        assertThat(next.operate("list")).contains("%s: waiting for %s".formatted(former, slow));
        assertThat(next.rest().get("/explain?format=text").body()).contains(waiting);
        awaitReplay(cluster, slow);
        assertThat(rewinds(former, mark)).as(former.logTail(20)).isFalse();
        next.crash();
      }

      assertThat(cluster.awaitHealthy(cluster.others(next))).isEqualTo(former);
      assertThat(former.query(ROWS)).containsExactly("100");
      former.execute("INSERT INTO acknowledged VALUES (101)");

      next.start();
      cluster.awaitHealthy();
      cluster.await(
          "the rows on " + next,
          TestCluster.TIMEOUT,
          () -> next.tryQuery(ROWS).filter("101"::equals).isPresent());
    }
  }

  /** The standby gets WAL for two minutes of replay, and then no more. */
  private static void leaveBehind(TestCluster cluster, JvmNode leader, JvmNode standby) {
    leader.executeSlow(
        "CREATE TABLE backlog AS SELECT repeat('x', 1000) FROM generate_series(1, 48000)");
    var end = leader.query("SELECT pg_current_wal_flush_lsn()").getFirst();
    var received = "SELECT 1 WHERE pg_last_wal_receive_lsn() >= '%s'".formatted(end);
    cluster.await(
        "the WAL on " + standby, TestCluster.TIMEOUT, () -> standby.tryQuery(received).isPresent());
    freezeSender(leader, standby);
  }

  private static void freezeSender(JvmNode leader, JvmNode standby) {
    var sender =
        leader.query(
            "SELECT pid FROM pg_stat_replication WHERE application_name LIKE '%s%%'"
                .formatted(standby));
    OsProcess.signal("STOP", Long.parseLong(sender.getFirst()));
  }

  /** This takes longer than a standby without progress is awaited. */
  private static void awaitReplay(TestCluster cluster, JvmNode standby) {
    var goal = standby.query("SELECT pg_last_wal_replay_lsn() - '0/0' + 2500000").getFirst();
    var replayed = "SELECT 1 WHERE pg_last_wal_replay_lsn() - '0/0' >= %s".formatted(goal);
    cluster.await(
        "more replay on " + standby,
        TestCluster.TIMEOUT,
        () -> standby.tryQuery(replayed).isPresent());
  }

  private static boolean rewinds(JvmNode node, int mark) {
    return node.logSince(mark).stream().anyMatch(it -> it.contains(REWINDS));
  }
}
