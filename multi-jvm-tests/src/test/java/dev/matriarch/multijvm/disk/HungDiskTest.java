package dev.matriarch.multijvm.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The leader's disk blocks all writes, so its PostgreSQL processes do not exit even when killed.
 */
@Tag("timing-cluster")
class HungDiskTest {
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The limit from detection to the new primary's first commit: stop, lease release, election and
   * promotion.
   */
  private static final Duration HAND_OVER = Duration.ofSeconds(6);

  /** {@link FrozenPostmasterTest} has the same test in synchronous mode. */
  @Test
  void aHungDiskCostsItsNodeTheLeadershipSoonAfterTheTimeout() {
    var settings =
        ClusterSettings.small(Duration.ofSeconds(5))
            .with("commit_timeout", Long.toString(COMMIT_TIMEOUT.toSeconds()));
    try (var cluster = TestCluster.onLoopback("hung-disk", 3, settings)) {
      var disks = SmallDisk.underAll(cluster);
      cluster.startAll();
      hang(cluster, disks, "off");
    }
  }

  /**
   * Freezes the leader's disk, and checks the failover.
   *
   * @param cluster with a {@code commit_timeout} of two seconds
   * @param disks in node order
   * @param mode the {@code synchronous_mode}
   */
  static void hang(TestCluster cluster, List<SmallDisk> disks, String mode) {
    try (var trial = Trial.on(cluster)) {
      var old = cluster.leader();
      if (mode.equals("quorum")) {
        cluster.awaitQuorum(old, 2);
      }
      if (mode.equals("off")) {
        trial.writes().expectLossOf(old);
      }
      var disk = disks.get(cluster.number(old) - 1);
      var hung = System.nanoTime();
      disk.freeze();
      var others = cluster.others(old);
      var next = cluster.awaitPrimary(others, Duration.ofSeconds(30));
      cluster.await(
          "a row written to " + next,
          Duration.ofSeconds(10),
          () -> trial.writes().firstSince(others, hung).isPresent());
      var first = trial.writes().firstSince(others, hung).orElseThrow();
      var took = Duration.ofNanos(first.acknowledged() - hung);
      System.out.printf("disk hung (%s): another node wrote after %d ms%n", mode, took.toMillis());
      disk.thaw();
      trial.verify();
      assertThat(took).isLessThan(COMMIT_TIMEOUT.plus(HAND_OVER));
      assertThat(cluster.leader()).isEqualTo(next);
      assertThat(next.rest().get("/history").body())
          .contains("no commit has succeeded for 2 s: a commit does not return");
    }
  }
}
