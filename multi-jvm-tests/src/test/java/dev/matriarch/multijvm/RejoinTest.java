package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Members rejoin with diverged WAL, after the WAL that they need was removed, or with another
 * cluster's data.
 */
@Tag("failover")
class RejoinTest {
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final TestCluster CLUSTER = TestCluster.onLoopback("rejoin", 3);

  /** More than the leader keeps without a slot. */
  private static final int SEGMENTS_KEPT = 8;

  /**
   * Puts the configuration outside the data directory, as on Debian, and adds a callback that
   * records each role.
   */
  @BeforeAll
  static void configure() throws IOException {
    for (var node : CLUSTER.nodes()) {
      var script = node.folder().resolve("tell");
      Files.writeString(script, "#!/bin/sh\necho \"$@\" >>%s/told\n".formatted(node.folder()));
      Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
      var more =
          "  config_dir: %1$s/etc\n  callbacks: {on_start: %2$s, on_role_change: %2$s}\n  pgpass:"
              .formatted(node.folder(), script);
      node.edit("  pgpass:", more);
    }
  }

  private static List<String> toldBy(JvmNode node) {
    try {
      return Files.readAllLines(node.folder().resolve("told"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @BeforeEach
  void startWhatIsDown() {
    CLUSTER.startAll();
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Tag("timing-cluster")
  @Test
  void whenTheLeaderIsLostAnotherNodeLeadsAndTheOldOneWithWalOfItsOwnIsRewound() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var timeline = CLUSTER.timeline();
      var before = asideOf(old);
      var mark = old.logMark();
      trial.writes().expectLossOf(old);
      var lost = partWithWalOfItsOwn(old);
      var next = CLUSTER.leader();
      CLUSTER.await(
          "a row written to " + next,
          Duration.ofSeconds(10),
          () -> trial.writes().firstSince(List.of(next), lost).isPresent());
      var first = trial.writes().firstSince(List.of(next), lost).orElseThrow();
      var took = Duration.ofNanos(first.acknowledged() - lost);
      System.out.printf("leader lost to first row: %d ms%n", took.toMillis());
      assertThat(took).isLessThan(TTL.multipliedBy(3));
      old.start();
      trial.verify();
      assertThat(CLUSTER.timeline()).isEqualTo(timeline + 1);
      assertThat(historyOf(next)).contains(timeline);
      assertThat(first.timeline()).isEqualTo(timeline + 1);
      assertThat(old.logSince(mark)).anyMatch(it -> it.contains("pg_rewind completed"));
      assertThat(asideOf(old)).isEqualTo(before);
      assertThat(old.query("SHOW hba_file")).containsExactly(old.folder() + "/etc/pg_hba.conf");
      CLUSTER.await(
          "callbacks of " + next,
          Duration.ofSeconds(10),
          () -> toldBy(next).getLast().equals("on_role_change primary trial"));
      assertThat(toldBy(old)).last().asString().endsWith(" replica trial");
    }
  }

  /**
   * The other agents restart while that of the leader is frozen, and form a Pekko cluster without
   * it. The first by name joins theirs only once it hears from both.
   */
  @Test
  void aFormerPrimaryFinishesItsRewindBeforeItRestartsItsComponents() throws IOException {
    var old = CLUSTER.node(1);
    if (!CLUSTER.awaitHealthy().equals(old)) {
      old.operate("switchover", "--candidate", old.name(), "--force");
      CLUSTER.awaitHealthy();
    }
    var others = CLUSTER.others(old);
    var before = asideOf(old);
    OsProcess.signal("STOP", titled(old, "walsender"));
    old.execute("CREATE TABLE unsent AS SELECT 1 AS n");
    old.freezeAgent();
    others.forEach(JvmNode::killAgent);
    others.forEach(JvmNode::start);
    var next = CLUSTER.awaitHealthy(others);
    var third = others.get(1 - others.indexOf(next));
    // pg_rewind copies the whole of a file that it does not know.
    try (var file = new RandomAccessFile(next.dataDir().resolve("large").toFile(), "rw")) {
      file.setLength(2L << 30);
    }
    var mark = old.logMark();

    third.freezeAgent();
    old.thawAgent();
    CLUSTER.await(
        "the rewind",
        TestCluster.TIMEOUT,
        () -> old.dataDir().resolve("large").toFile().length() > 0);
    var rewind =
        ProcessHandle.of(old.agentPid().orElseThrow())
            .orElseThrow()
            .descendants()
            .mapToLong(ProcessHandle::pid)
            .filter(pid -> OsProcess.title(pid).contains("pg_rewind"))
            .toArray();
    assertThat(rewind).isNotEmpty();
    OsProcess.signal("STOP", rewind);
    Files.delete(next.dataDir().resolve("large"));
    third.thawAgent();
    CLUSTER.await(
        "the wish to restart",
        TestCluster.TIMEOUT,
        () -> old.logSince(mark).stream().anyMatch(it -> it.contains("formed a connection group")));
    OsProcess.signal("CONT", rewind);

    CLUSTER.awaitHealthy();
    assertThat(String.join("\n", old.logSince(mark)))
        .containsSubsequence(
            "restart after the current operation",
            "pg_rewind completed",
            "restarting the agent's components");
    assertThat(asideOf(old)).isEqualTo(before);
  }

  private static long[] titled(JvmNode node, String title) {
    return LongStream.of(OsProcess.of(node.dataDir()))
        .filter(pid -> OsProcess.title(pid).contains(title))
        .toArray();
  }

  @Test
  void aFormerPrimaryThatCannotBeRewoundIsCopiedAndItsOldDataAreKept() throws IOException {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var before = asideOf(old);
      var mark = old.logMark();
      trial.writes().expectLossOf(old);
      partWithWalOfItsOwn(old);
      // pg_rewind needs this WAL to find the last checkpoint before the fork.
      removeWal(old.dataDir().resolve("pg_wal"));
      old.start();
      trial.verify();
      assertThat(old.logSince(mark)).anyMatch(it -> it.contains("replica creation completed"));
      var aside = asideOf(old);
      assertThat(aside).hasSize(before.size() + 1);
      assertThat(aside).allSatisfy(it -> assertThat(it.resolve("PG_VERSION")).exists());
      assertThat(old.logSince(mark))
          .as("the log says where the old data are")
          .anyMatch(line ->
              aside.stream()
                  .filter(it -> !before.contains(it))
                  .anyMatch(it -> line.contains(it.toString())));
    }
  }

  @Test
  void afterASwitchoverTheFormerPrimaryFollowsWithoutPgRewind() {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var before = asideOf(old);
      var mark = old.logMark();
      old.operate("edit-config", "-s", "postgresql.use_pg_rewind=false", "--force");
      try {
        old.operate("switchover", "--force");
        trial.verify();
      } finally {
        old.operate("edit-config", "-s", "postgresql.use_pg_rewind=true", "--force");
      }
      assertThat(CLUSTER.leader()).isNotEqualTo(old);
      assertThat(old.logSince(mark)).noneMatch(it -> it.contains("running pg_rewind"));
      assertThat(asideOf(old)).isEqualTo(before);
    }
  }

  @Test
  void aManuallyPromotedStandbyIsReinitializedAndItsOldDataIsKept() {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    var before = asideOf(standby);
    var mark = standby.logMark();
    standby.execute("SELECT pg_promote(false)");
    CLUSTER.await(
        "a copy in the log",
        Duration.ofSeconds(30),
        () ->
            standby.logSince(mark).stream()
                .anyMatch(it -> it.contains("replica creation completed")));
    assertThat(standby.logSince(mark)).anyMatch(it -> it.contains("promoted manually"));
    assertThat(CLUSTER.awaitHealthy()).isEqualTo(leader);
    assertThat(asideOf(standby)).hasSize(before.size() + 1);
  }

  /**
   * While the member refuses the foreign data, the leader removes the WAL that its original data
   * needs.
   */
  @Test
  void dataOfAnotherClusterIsRefusedAndDataThatLacksRemovedWalIsReinitialized() throws IOException {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    var before = asideOf(standby);
    var mark = standby.logMark();
    standby.crash();
    var own = standby.dataDir().resolveSibling("own");
    Files.move(standby.dataDir(), own);
    ForeignData.make(standby);
    CLUSTER.await(
        "a row that says since when it is not heard",
        Duration.ofSeconds(5),
        () ->
            leader.rest().json("/cluster").stream()
                .flatMap(it -> StreamSupport.stream(it.path("members").spliterator(), false))
                .filter(it -> it.path("name").asText().equals(standby.name()))
                .anyMatch(it -> it.path("state").asText().equals("not heard") && it.has("since")));
    var control = Files.readAllBytes(standby.dataDir().resolve("global/pg_control"));
    standby.start();
    CLUSTER.await(
        "a refusal in the log",
        Duration.ofSeconds(20),
        () ->
            standby.logSince(mark).stream()
                .anyMatch(it -> it.contains("belongs to another cluster")));
    Await.holdsFor(
        Duration.ofSeconds(3),
        () -> !standby.isPostgresRunning() && !standby.rest().isPrimary(),
        CLUSTER::state);
    assertThat(Files.readAllBytes(standby.dataDir().resolve("global/pg_control")))
        .isEqualTo(control);
    assertThat(CLUSTER.leader()).isEqualTo(leader);
    standby.crash();
    ForeignData.delete(standby.dataDir());
    Files.move(own, standby.dataDir());
    leaveBehind(leader, standby);
    standby.start();
    assertThat(CLUSTER.awaitHealthy()).isEqualTo(leader);
    assertThat(standby.logSince(mark))
        .anyMatch(it -> it.contains("the leader has removed the WAL before"));
    assertThat(asideOf(standby)).hasSize(before.size() + 1);
  }

  private static void leaveBehind(JvmNode leader, JvmNode standby) {
    // A slot that the agent recreates retains WAL from the last checkpoint on.
    leader.execute("SELECT pg_logical_emit_message(false, 'trial', ''), pg_switch_wal()");
    leader.execute("CHECKPOINT");
    CLUSTER.await(
        "the end of the lost connection",
        Duration.ofSeconds(10),
        () ->
            leader
                .query("SELECT slot_name FROM pg_replication_slots WHERE NOT active")
                .contains(standby.name()));
    leader.execute("SELECT pg_drop_replication_slot('%s')".formatted(standby.name()));
    for (var segment = 0; segment < SEGMENTS_KEPT; segment++) {
      leader.execute("SELECT pg_logical_emit_message(false, 'trial', ''), pg_switch_wal()");
    }
    leader.execute("CHECKPOINT");
  }

  /**
   * Freezes the leader's WAL senders so that it has unreplicated WAL, crashes it, and waits for a
   * new leader. Returns the time of the crash.
   */
  private static long partWithWalOfItsOwn(JvmNode old) {
    var others = CLUSTER.others(old);
    var senders = titled(old, "walsender");
    assertThat(senders).hasSize(2);
    OsProcess.signal("STOP", senders);
    old.execute("CREATE TABLE left_behind AS SELECT generate_series(1, 1000) AS n");
    var lost = System.nanoTime();
    old.crash();
    var next = CLUSTER.awaitPrimary(others, Duration.ofSeconds(30));
    CLUSTER.awaitHealthy(others);
    assertThat(next.query("SELECT to_regclass('left_behind')")).containsOnlyNulls();
    return lost;
  }

  private static List<Integer> historyOf(JvmNode node) {
    return node.rest()
        .json("/history")
        .map(it ->
            StreamSupport.stream(it.spliterator(), false).map(row -> row.path(0).asInt()).toList())
        .orElse(List.of());
  }

  private static void removeWal(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        Files.delete(file);
      }
    }
  }

  private static List<Path> asideOf(JvmNode node) {
    try (var siblings = Files.list(node.folder())) {
      return siblings
          .filter(it -> it.getFileName().toString().startsWith("data."))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
