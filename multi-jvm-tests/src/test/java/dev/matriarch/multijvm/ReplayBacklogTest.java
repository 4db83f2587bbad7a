package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A failover while the standby with the most WAL is far behind in replay. */
@Tag("failover")
class ReplayBacklogTest {

  private static final String LOAD =
      "INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 1000)";
  private static final String PAUSE = "SELECT pg_wal_replay_pause()";

  @Test
  void theStandbyThatCanServeSoonestIsPromoted() throws Exception {
    try (var cluster = TestCluster.inQuorumMode("replay-backlog", 3)) {
      cluster.startAll();
      cluster.awaitHealthy().execute("CREATE TABLE t (fill text)");

      failOver(cluster, false);
      failOver(cluster, true);
      showsTheProgressOfAPromotion(cluster);
    }
  }

  private static void failOver(TestCluster cluster, boolean staysPaused) throws Exception {
    var old = cluster.leader();
    cluster.awaitQuorum(old, 2);
    var slow = cluster.others(old).getFirst();
    var fast = cluster.others(old).getLast();
    var server = slow.guarded();
    slow.execute(PAUSE);
    load(cluster, old);
    // Members decide by their last reports, which must be from after the whole load.
    cluster.await(
        "the forecast",
        TestCluster.TIMEOUT,
        () ->
            slow.rest()
                .get("/cluster")
                .body()
                .matches(
                    "(?s).*%s would[a-z ]+promoted, .*could then wait for %s, which has 3[0-9] MB.*"
                        .formatted(fast, slow)));
    try (var _ = new SlowWalReads(slow)) {
      if (!staysPaused) {
        slow.execute("SELECT pg_wal_replay_resume()");
      }
      var sender =
          old.query(
              "SELECT pid FROM pg_stat_replication WHERE application_name LIKE '%s%%'"
                  .formatted(fast));
      OsProcess.signal("STOP", Long.parseLong(sender.getFirst()));
      old.execute("CREATE TABLE only_on_slow_%s AS SELECT 1 AS n".formatted(staysPaused));

      old.crash();

      var took = awaitPromotion(cluster, fast);
      IO.println("paused: %s, promoted after %d ms".formatted(staysPaused, took.toMillis()));
      assertThat(slow.query("SELECT pg_last_wal_replay_lsn() < pg_last_wal_receive_lsn()"))
          .as("still replaying")
          .containsExactly("t");
      assertThat(slow.guarded()).as("not restarted").isEqualTo(server);
      assertThat(fast.query("SELECT n FROM only_on_slow_" + staysPaused)).containsExactly("1");
    }
    old.start();
    cluster.awaitHealthy();
  }

  /** In asynchronous mode, where the promotion is requested before replay has ended. */
  private static void showsTheProgressOfAPromotion(TestCluster cluster) throws Exception {
    var old = cluster.leader();
    var slow = cluster.others(old).getFirst();
    old.operate("edit-config", "--force", "--set", "synchronous_mode=off");
    cluster.awaitQuorum(old, 0);
    slow.execute(PAUSE);
    load(cluster, old);
    var other = cluster.others(old).getLast();
    other.setTags(Map.of("nofailover", "true"));
    other.hangUp();
    cluster.await(
        "the forecast",
        TestCluster.TIMEOUT,
        () -> slow.rest().get("/cluster").body().contains("promoted after replaying"));
    try (var _ = new SlowWalReads(slow)) {
      old.crash();
      cluster.await(
          "the progress",
          TestCluster.TIMEOUT,
          () -> other.rest().get("/cluster").body().contains("left to replay"));
      assertThat(other.operate("list")).contains("MB of WAL left to replay");
    }
    awaitPromotion(cluster, slow);
  }

  private static void load(TestCluster cluster, JvmNode leader) {
    for (var megabytes = 0; megabytes < 32; megabytes++) {
      leader.execute(LOAD);
    }
    var end = leader.query("SELECT pg_current_wal_flush_lsn()").getFirst();
    var received = "SELECT 1 WHERE pg_last_wal_receive_lsn() >= '%s'".formatted(end);
    cluster.await(
        "the WAL on both standbys",
        TestCluster.TIMEOUT,
        () -> cluster.others(leader).stream().allMatch(it -> it.tryQuery(received).isPresent()));
  }

  private static Duration awaitPromotion(TestCluster cluster, JvmNode node) {
    return cluster.await(
        "the promotion of " + node,
        TestCluster.TIMEOUT,
        () -> node.tryQuery("SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent());
  }
}
