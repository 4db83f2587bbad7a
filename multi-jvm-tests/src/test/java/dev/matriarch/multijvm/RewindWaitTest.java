package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A former primary returns while it and the new leader have the only copies of some commits. */
@Tag("failover")
class RewindWaitTest {
  private static final String REWINDS = "running pg_rewind against";
  private static final String ROWS = "SELECT count(*) FROM acknowledged";
  private static final String WAITS = "to replace this member in the synchronous set";
  private static final String STARTUP =
      "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'";

  /** pg_rewind copies the whole of a file that it does not know, and this one after the WAL. */
  private static final String LARGE_FILE = "very-large";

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
      var former = start(cluster);
      var next = cluster.others(former).getFirst();
      var slow = cluster.others(former).getLast();
      var waiting = "waiting for %s to replace this member in the synchronous set".formatted(slow);

      try (var _ = new SlowWalReads(slow)) {
        leaveBehind(cluster, former, slow);
        former.execute("CREATE TABLE acknowledged AS SELECT generate_series(1, 100) AS n");
        diverge(cluster, former, next);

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

  /** Why the third member does not get the commits before the wait ends. */
  enum Third {
    SLOW,
    STALLED,
    DEAD
  }

  @ParameterizedTest
  @CsvSource({"SLOW, false", "STALLED, true", "DEAD, false"})
  void theThirdMemberGetsEveryCommitFromARewoundMemberIfTheLeaderIsLost(
      Third third, boolean rewindEnds) throws IOException {
    try (var cluster = strictCluster("rewind-keeps-" + third, third)) {
      var former = start(cluster);
      var next = cluster.others(former).getFirst();
      var behind = cluster.others(former).getLast();
      var startup = behind.query(STARTUP).getFirst();

      try (var _ = new SlowWalReads(behind)) {
        beginRewind(cluster, former, third);
        if (rewindEnds) {
          // The rewound data needs this record to become consistent, and cannot stream it.
          next.execute("SET synchronous_commit = local; ALTER ROLE replicator NOLOGIN");
          Files.delete(next.dataDir().resolve(LARGE_FILE));
          var log = former.stateDir().resolve("control/postgresql.log");
          cluster.await(
              "the rewound server's first attempt to stream",
              TestCluster.TIMEOUT,
              () -> UncheckedFiles.read(log).contains("is not permitted to log in"));
          assertThat(former.tryQuery("SELECT 1")).isEmpty();
        }
        next.crash();
      }
      switch (third) {
        case SLOW -> {}
        case STALLED -> OsProcess.signal("CONT", Long.parseLong(startup));
        case DEAD -> behind.start();
      }

      // Pekko admits no restarted agent while a member is unreachable, which awaitHealthy requires.
      assertThat(cluster.awaitPrimary(cluster.others(next), TestCluster.TIMEOUT)).isEqualTo(behind);
      cluster.awaitQuorum(behind, 1);
      assertThat(behind.query(ROWS)).containsExactly("100");
      assertWritesResume(cluster, behind, former);
    }
  }

  @Test
  void writesResumeWithADeadThirdMemberOnceTheFormerPrimaryIsRewound() throws IOException {
    try (var cluster = strictCluster("rewind-resumes", Third.DEAD)) {
      var former = start(cluster);
      var next = cluster.others(former).getFirst();
      try (var _ = new SlowWalReads(cluster.others(former).getLast())) {
        beginRewind(cluster, former, Third.DEAD);
      }
      assertThat(keptWal(former)).isNotEmptyDirectory();
      Files.delete(next.dataDir().resolve(LARGE_FILE));

      assertWritesResume(cluster, next, former);
    }
  }

  private static TestCluster strictCluster(String name, Third third) {
    var settings =
        TestCluster.quorumMode()
            .with("synchronous_mode_strict", "true")
            .with("synchronous_catchup_timeout", third == Third.SLOW ? "5" : "300");
    return TestCluster.onLoopback(name, 3, settings);
  }

  private static JvmNode start(TestCluster cluster) {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    return leader;
  }

  /** Returns while pg_rewind overwrites the only copy of some commits besides the new leader's. */
  private static void beginRewind(TestCluster cluster, JvmNode former, Third third)
      throws IOException {
    var next = cluster.others(former).getFirst();
    var behind = cluster.others(former).getLast();
    var startup = behind.query(STARTUP).getFirst();
    leaveBehind(cluster, former, behind);
    former.executeSlow(
        "CREATE TABLE acknowledged AS SELECT generate_series(1, 50) AS n",
        "SELECT pg_switch_wal()",
        "CHECKPOINT",
        "INSERT INTO acknowledged SELECT generate_series(51, 100)");
    diverge(cluster, former, next);
    try (var file = new RandomAccessFile(next.dataDir().resolve(LARGE_FILE).toFile(), "rw")) {
      file.setLength(2L << 30);
    }

    var mark = former.logMark();
    former.start();
    // The leader needs one of the two for its lease.
    cluster.await("the wait", TestCluster.TIMEOUT, () -> logs(former, mark, WAITS));
    switch (third) {
      case SLOW -> {}
      case STALLED -> OsProcess.signal("STOP", Long.parseLong(startup));
      case DEAD -> behind.crash();
    }
    cluster.await(
        "the rewind",
        TestCluster.TIMEOUT,
        () -> former.dataDir().resolve(LARGE_FILE).toFile().length() > 0);
  }

  private static void diverge(TestCluster cluster, JvmNode former, JvmNode next) {
    freezeSender(former, next);
    former.execute("SET synchronous_commit = local; CREATE TABLE diverged AS SELECT 1 AS n");
    former.crash();
    cluster.awaitPrimary(List.of(next), TestCluster.TIMEOUT);
  }

  private static void assertWritesResume(TestCluster cluster, JvmNode leader, JvmNode standby) {
    leader.executeSlow("INSERT INTO acknowledged VALUES (101)");
    cluster.await(
        "the rows on " + standby,
        TestCluster.TIMEOUT,
        () -> standby.tryQuery(ROWS).filter("101"::equals).isPresent());
    assertThat(leader.query("SELECT to_regclass('diverged') IS NULL")).containsExactly("t");
    cluster.await(
        "the removal of the copy", TestCluster.TIMEOUT, () -> Files.notExists(keptWal(standby)));
  }

  private static Path keptWal(JvmNode node) {
    return node.stateDir().resolve("control/kept-wal");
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
    return logs(node, mark, REWINDS);
  }

  private static boolean logs(JvmNode node, int mark, String text) {
    return node.logSince(mark).stream().anyMatch(it -> it.contains(text));
  }
}
