package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator starts a base backup of a synchronous standby with {@code pg_ctl}. */
@Tag("failover")
class StandbyCopyFailoverTest {
  private static final PostgresPrograms PROGRAMS = PostgresPrograms.usual();

  @Test
  void aCopyConfirmsNoCommitThatAFailoverCouldLose() throws Exception {
    var settings = TestCluster.quorumMode().with("synchronous_mode_strict", "true");
    try (var cluster = TestCluster.onLoopback("standby-copy", 3, settings)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var copied = cluster.others(leader).getFirst();
      var other = cluster.others(leader).getLast();
      leader.execute("CREATE TABLE t AS SELECT 0 AS n");
      var copy = startCopy(cluster, copied);

      leader.operate("pause", "--wait");
      assertThat(other.stop(TIMEOUT)).isZero();
      pgCtl(cluster, other.dataDir(), "restart");
      cluster.await(
          "a standby without an agent to stream again",
          TIMEOUT,
          () ->
              other
                  .tryQuery("SELECT status FROM pg_stat_wal_receiver")
                  .equals(Optional.of("streaming")));
      other.start();
      cluster.awaitQuorum(cluster.awaitHealthy(), 2);
      pgCtl(cluster, copied.dataDir(), "stop");
      cluster.await(
          "the copy to try to connect",
          TIMEOUT,
          () -> read(copy.resolve("by-hand.log")).matches("(?s).*(started streaming|not found).*"));
      assertThat(isSlotActive(leader, copied)).isFalse();

      // This is what a copy of a server without the service file has.
      var conf = copy.resolve("postgresql.conf");
      Files.writeString(
          conf,
          read(conf).replace("service=matriarch:", "application_name="),
          StandardOpenOption.TRUNCATE_EXISTING);
      pgCtl(cluster, copy, "reload");
      cluster.await("the copy to take the slot", TIMEOUT, () -> isSlotActive(leader, copied));
      pgCtl(cluster, copied.dataDir(), "restart");
      leader.operate("resume", "--wait");
      awaitCondition(cluster, leader, "standby_name_in_data");
      awaitCondition(cluster, leader, "foreign_standby");
      cluster.await(
          "the name to leave the setting",
          TIMEOUT,
          () -> !leader.query("SHOW synchronous_standby_names").getFirst().contains(copied.name()));

      leader.execute("INSERT INTO t VALUES (1)");
      assertThat(other.stop(TIMEOUT)).isZero();
      var commit =
          CompletableFuture.runAsync(
              () -> leader.executeSlow("INSERT INTO t VALUES (2)"), Thread.ofPlatform()::start);
      awaitCondition(cluster, leader, "commits_blocked");
      cluster.await(
          "the copy to have the waiting commit",
          TIMEOUT,
          () ->
              leader
                  .tryQuery(
                      "SELECT bool_or(flush_lsn = pg_current_wal_flush_lsn()) FROM"
                          + " pg_stat_replication, pg_stat_activity WHERE wait_event = 'SyncRep'")
                  .equals(Optional.of("t")));
      assertThat(commit).isNotDone();

      pgCtl(cluster, copy, "stop");
      assertThat(commit).succeedsWithin(TIMEOUT);
      other.start();
      cluster.awaitQuorum(leader, 2);
      leader.crash();
      var successor = cluster.awaitPrimary(cluster.others(leader), TIMEOUT);
      assertThat(successor.query("SELECT n FROM t ORDER BY n")).containsExactly("0", "1", "2");
    }
  }

  private static Path startCopy(TestCluster cluster, JvmNode standby) {
    var copy = cluster.directory("copy").resolve("data");
    cluster
        .asPostgres(
            PROGRAMS.path("pg_basebackup"),
            "--pgdata=" + copy,
            "--dbname=host=%s port=%d user=replicator password=%s"
                .formatted(
                    standby.place().host(),
                    standby.place().postgresPort(),
                    NodeFile.REPLICATION_PASSWORD),
            "--checkpoint=fast",
            "--no-sync")
        .require();
    cluster
        .asPostgres(
            PROGRAMS.path("pg_ctl"),
            "start",
            "--pgdata=" + copy,
            "--log=" + copy.resolve("by-hand.log"),
            "--options=-p %d -c logging_collector=off".formatted(FreePorts.next()))
        .require();
    return copy;
  }

  private static void pgCtl(TestCluster cluster, Path data, String action) {
    cluster
        .asPostgres(
            PROGRAMS.path("pg_ctl"),
            action,
            "--pgdata=" + data,
            "--log=" + data.resolve("by-hand.log"))
        .require();
  }

  private static boolean isSlotActive(JvmNode leader, JvmNode standby) {
    return leader
        .query("SELECT slot_name FROM pg_replication_slots WHERE active")
        .contains(standby.name());
  }

  private static void awaitCondition(TestCluster cluster, JvmNode leader, String code) {
    cluster.await(code, TIMEOUT, () -> leader.rest().get("/cluster").body().contains(code));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
