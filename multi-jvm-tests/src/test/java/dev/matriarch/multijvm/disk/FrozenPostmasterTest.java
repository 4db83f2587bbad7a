package dev.matriarch.multijvm.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader's agent is healthy and its PostgreSQL is running, but accepts no new connections. */
@Tag("failover")
class FrozenPostmasterTest {
  /** A damaged standby is restarted first, and cloned if its logins still fail after this time. */
  private static final Duration CLONE_BACKOFF = Duration.ofMinutes(1);

  private static final TestCluster CLUSTER =
      TestCluster.inQuorumMode("frozen-postmaster", 3, "commit_timeout", "2");
  private static final List<SmallDisk> DISKS = SmallDisk.underAll(CLUSTER);

  @BeforeEach
  void startWhatIsDown() {
    DISKS.forEach(SmallDisk::thawForGood);
    CLUSTER.startAll();
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Test
  void aFrozenPostmasterCausesAFailoverWithoutDataLoss() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      CLUSTER.await(
          "a standby in the quorum",
          TestCluster.TIMEOUT,
          () ->
              old.query("SELECT pid FROM pg_stat_replication WHERE sync_state = 'quorum'").size()
                  == 2);
      var frozen = System.nanoTime();
      old.freezePostmaster();
      var next = CLUSTER.awaitPrimary(CLUSTER.others(old), Duration.ofSeconds(20));
      CLUSTER.await(
          "a row written to " + next,
          Duration.ofSeconds(10),
          () -> trial.writes().firstSince(CLUSTER.others(old), frozen).isPresent());
      var last = trial.writes().lastOf(old).orElseThrow();
      var first = trial.writes().firstSince(CLUSTER.others(old), frozen).orElseThrow();
      System.out.printf(
          "postmaster frozen: the new primary wrote after %d ms, nobody for %d ms%n",
          (first.acknowledged() - frozen) / 1_000_000,
          (first.acknowledged() - last.acknowledged()) / 1_000_000);
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(next);
      assertThat(old.query("SELECT pg_is_in_recovery()")).containsExactly("t");
      assertThat(next.rest().get("/history").body())
          .contains("no commit has succeeded for 2 s: a new connection gets no response");
      assertThat(next.rest().get("/failovers").body()).contains("no commit has succeeded for 2 s");
      assertThat(next.rest().metric("matriarch_commits_failing_seconds")).contains(0.0);
    }
  }

  /** The leader's disk hangs, and so does every commit. */
  @Tag("timing-cluster")
  @Test
  void aHungDiskCostsItsNodeTheLeadershipSoonAfterTheTimeout() {
    HungDiskTest.hang(CLUSTER, DISKS, "quorum");
  }

  /** A smart shutdown refuses new connections, but keeps the existing ones. */
  @Test
  void aSmartShutdownCausesAFailoverWithoutDataLoss() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      CLUSTER.awaitQuorum(old, 2);
      var told = System.nanoTime();
      old.endPostmasterAfterItsClients();
      var others = CLUSTER.others(old);
      var next = CLUSTER.awaitPrimary(others, Duration.ofSeconds(20));
      CLUSTER.await(
          "a row written to " + next,
          Duration.ofSeconds(10),
          () -> trial.writes().firstSince(others, told).isPresent());
      var last = trial.writes().lastOf(old).orElseThrow();
      var first = trial.writes().firstSince(others, told).orElseThrow();
      System.out.printf(
          "told to shut down: the new primary wrote after %d ms, nobody for %d ms%n",
          (first.acknowledged() - told) / 1_000_000,
          (first.acknowledged() - last.acknowledged()) / 1_000_000);
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(next);
      assertThat(last.acknowledged()).as("it served who was there").isGreaterThan(told);
      assertThat(next.rest().get("/history").body())
          .contains(
              "nobody was let in for 2 s: PostgreSQL received a shutdown request from"
                  + " outside the agent");
    }
  }

  /** The postmaster keeps running, and says that the databases do not exist. */
  @Test
  void deletedDatabaseFilesCauseAFailoverWithoutDataLoss() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      CLUSTER.awaitQuorum(old, 2);

      var base = old.dataDir().resolve("base").toString();
      OsProcess.require(List.of("sh", "-c", "rm -r \"$0\"/*", base));

      var next = CLUSTER.awaitPrimary(CLUSTER.others(old), TestCluster.TIMEOUT);
      assertThat(old.rest().get("/primary").ok()).isFalse();
      trial.awaitRow();
      assertThat(next.rest().get("/history").body()).contains("does not exist");
      CLUSTER.await(
          "a clone of " + old,
          CLONE_BACKOFF.plus(TestCluster.TIMEOUT),
          () -> CLUSTER.isHealthy(CLUSTER.nodes()));
      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(next);
    }
  }

  /** The postmaster survives, and restarts crash recovery each time. */
  @Test
  void aCrashLoopInRecoveryCausesAFailoverWithoutDataLoss() throws IOException {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      CLUSTER.awaitQuorum(old, 2);
      var begun = System.nanoTime();
      // This directory makes every checkpoint fail, including the one at the end of recovery.
      var obstacle = old.dataDir().resolve("pg_logical/replorigin_checkpoint.tmp");
      Files.createDirectory(obstacle);
      assertThatIllegalStateException().isThrownBy(() -> old.execute("CHECKPOINT"));
      var others = CLUSTER.others(old);
      CLUSTER.await(
          "a row written to another node",
          Duration.ofSeconds(20),
          () -> trial.writes().firstSince(others, begun).isPresent());
      var first = trial.writes().firstSince(others, begun).orElseThrow();
      System.out.printf(
          "crashes in its recovery: another node wrote after %d ms%n",
          (first.acknowledged() - begun) / 1_000_000);
      Files.delete(obstacle);
      trial.verify();
      assertThat(CLUSTER.leader()).isNotEqualTo(old);
      assertThat(CLUSTER.leader().rest().get("/history").body())
          .contains("PostgreSQL has not come up again within 3 s");
    }
  }
}
