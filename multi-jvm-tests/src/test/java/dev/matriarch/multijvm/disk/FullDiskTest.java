package dev.matriarch.multijvm.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The leader's WAL disk fills up while an inactive slot prevents recycling. PostgreSQL crashes and
 * cannot restart. The other members have free space.
 */
@Tag("failover")
class FullDiskTest {
  /** The minimum of {@code disk_full_leads_at_least}. */
  private static final Duration LEADS_AT_LEAST = Duration.ofSeconds(10);

  /**
   * The limit once the leader may step down: a start attempt, the retry delay, the free space
   * check, an election and a promotion. An idle machine needs one or two seconds.
   */
  private static final Duration HAND_OVER = Duration.ofSeconds(6);

  /** A crash, and two starts that fail, two seconds apart. */
  private static final Duration SECOND_CRASH = Duration.ofSeconds(10);

  /** More WAL segments than a server keeps for recycling. */
  private static final int SEGMENTS = 40;

  @Tag("timing-cluster")
  @Test
  void aNewLeaderStaysOnAFullDiskForAWhileAndThenHandsOverToAStandbyWithFreeSpace()
      throws Exception {
    try (var cluster = cluster("hand_over")) {
      var disks = SmallDisk.underAll(cluster);
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        cluster.awaitQuorum(cluster.leader(), 2);
        var asked = System.nanoTime();
        var old = switchOver(cluster);
        var led = System.nanoTime();
        var timeline = cluster.timeline();
        cluster.awaitQuorum(old, 2);
        var full = System.nanoTime();
        fill(
            cluster,
            old,
            disks.get(cluster.number(old) - 1),
            "has been the leader for less than 10 s");
        var others = cluster.others(old);
        cluster.await(
            "a row written to another node",
            LEADS_AT_LEAST.plusSeconds(20),
            () -> trial.writes().firstSince(others, full).isPresent());
        var first = trial.writes().firstSince(others, full).orElseThrow();
        var next = cluster.awaitPrimary(others, HAND_OVER);
        System.out.printf(
            "disk full: another node wrote after %d ms, and %d ms after it had begun to lead%n",
            (first.acknowledged() - full) / 1_000_000, (first.acknowledged() - led) / 1_000_000);
        assertThat(Duration.ofNanos(first.begun() - asked)).isGreaterThan(LEADS_AT_LEAST);
        assertThat(Duration.ofNanos(first.acknowledged() - Math.max(led, full)))
            .isLessThan(LEADS_AT_LEAST.plus(HAND_OVER));
        assertThat(next.rest().get("/history").body())
            .contains(", and the disk of its WAL is full"); // after a crash or a crash loop
        disks.get(cluster.number(old) - 1).makeRoom();
        trial.verify();
        assertThat(cluster.leader()).isEqualTo(next);
        assertThat(cluster.timeline()).isEqualTo(timeline + 1);
        assertThat(old.query("SELECT pg_is_in_recovery()")).containsExactly("t");
        assertDataAreKept(old);
      }
    }
  }

  @Test
  void aLeaderThatIsToStayOnAFullDiskServesAgainOnceThereIsRoom() throws Exception {
    try (var cluster = cluster("stay")) {
      var disks = SmallDisk.underAll(cluster);
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var leader = cluster.leader();
        var timeline = cluster.timeline();
        var disk = disks.get(cluster.number(leader) - 1);
        cluster.awaitQuorum(leader, 2);
        var full = System.nanoTime();
        fill(cluster, leader, disk, "on_disk_full keeps this member as the leader");
        Await.holdsFor(
            LEADS_AT_LEAST.plus(HAND_OVER).minusNanos(System.nanoTime() - full),
            () -> cluster.others(leader).stream().noneMatch(it -> it.rest().isPrimary()),
            cluster::state);
        var room = System.nanoTime();
        disk.makeRoom();
        cluster.await(
            "a row written to " + leader,
            HAND_OVER,
            () -> trial.writes().firstSince(List.of(leader), room).isPresent());
        trial.verify();
        assertThat(cluster.leader()).isEqualTo(leader);
        assertThat(cluster.timeline()).isEqualTo(timeline);
        assertDataAreKept(leader);
      }
    }
  }

  @Test
  void theFailoverThatTheAlarmOfANewLeaderOffersWorks() throws Exception {
    try (var cluster = TestCluster.inQuorumMode("full-disk-manual", 3)) {
      var disks = SmallDisk.underAll(cluster);
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var old = cluster.leader();
        var disk = disks.get(cluster.number(old) - 1);
        cluster.awaitQuorum(old, 2);
        fill(cluster, old, disk, "matriarch failover");
        var offer = Pattern.compile("`matriarch failover --candidate (\\w+)`").matcher("");
        cluster.await(
            "the offer",
            TestCluster.TIMEOUT,
            () -> offer.reset(old.rest().get("/cluster").body()).find());

        cluster
            .others(old)
            .getFirst()
            .operate("failover", "--candidate", offer.group(1), "--force");

        assertThat(cluster.awaitPrimary(cluster.others(old), TestCluster.TIMEOUT).name())
            .isEqualTo(offer.group(1));
        disk.makeRoom();
        trial.verify();
      }
    }
  }

  private static TestCluster cluster(String onDiskFull) {
    var settings =
        TestCluster.quorumMode()
            .with("on_disk_full", onDiskFull)
            .with("disk_full_leads_at_least", Long.toString(LEADS_AT_LEAST.toSeconds()));
    return TestCluster.onLoopback("full-disk-" + onDiskFull, 3, settings);
  }

  /** Returns the new leader. */
  private static JvmNode switchOver(TestCluster cluster) {
    var leader = cluster.leader();
    var candidate = cluster.others(leader).getFirst();
    var answer =
        leader
            .rest()
            .post(
                "/switchover",
                "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, candidate),
                TestCluster.TIMEOUT);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    return candidate;
  }

  /**
   * Fills the disk and uses up the preallocated WAL, until the leader reports the reason or has
   * stepped down. It repeats that, because a crash may free some space.
   */
  private static void fill(TestCluster cluster, JvmNode leader, SmallDisk disk, String why) {
    leader.execute("SELECT pg_create_physical_replication_slot('gone', true)");
    cluster.await(
        leader + " to say: " + why,
        SECOND_CRASH,
        () -> {
          useUp(leader, disk);
          return leader.rest().get("/explain?format=text").body().contains(why)
              || cluster.primary(cluster.others(leader)).isPresent();
        });
  }

  /** Connects first, because a full disk prevents new logins. */
  private static void useUp(JvmNode node, SmallDisk disk) {
    try (var session = node.connect();
        var statement = session.createStatement()) {
      disk.fill();
      for (var segment = 0; segment < SEGMENTS; segment++) {
        statement.execute("SELECT pg_logical_emit_message(false, 'trial', ''), pg_switch_wal()");
      }
    } catch (SQLException crashed) {
      disk.fill();
    }
  }

  /**
   * Asserts that the data directory was not moved aside: it is usable, and a clone would double the
   * space.
   */
  private static void assertDataAreKept(JvmNode node) throws IOException {
    try (var all = Files.list(node.folder())) {
      assertThat(all.map(it -> String.valueOf(it.getFileName())))
          .as("moved aside")
          .noneMatch(it -> it.endsWith(".replaced"));
    }
  }
}
