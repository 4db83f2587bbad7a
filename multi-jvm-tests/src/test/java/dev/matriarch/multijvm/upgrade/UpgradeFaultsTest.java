package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Agents and hosts die in each step of an upgrade. Nobody repairs anything. */
@SuppressWarnings("NullAway.Init")
@Tag("upgrade-faults")
class UpgradeFaultsTest {
  private UpgradedCluster upgraded;
  private TestCluster cluster;

  /** The end of the log before the last request, whose first activity may precede its answer. */
  private int requestMark;

  @AfterEach
  void end() {
    upgraded.close();
  }

  @Test
  void eachFaultBeforeTheAgreementLeavesTheOldVersion() throws IOException {
    var leader = start("upgrade-aborts", "15", "17");

    begin(leader, 17);
    awaitActivity(leader, "pg_upgrade");
    assertThat(
            leader.rest().post("/upgrade", "{\"step\": \"abort\"}", TestCluster.TIMEOUT).status())
        .isEqualTo(200);
    requireFailure(leader, "an operator has aborted it");

    begin(leader, 17);
    awaitActivity(leader, "pg_upgrade");
    leader.killAgent();
    leader.start();
    leader = requireFailure(leader, "was restarted");

    begin(leader, 17);
    awaitActivity(leader, "pg_upgrade");
    var linked = node(status(leader).path("linked").path(0).asText());
    linked.crash();
    upgraded.awaitWrite();
    linked.start();
    leader = requireFailure(leader, "too few standbys");

    begin(leader, 17);
    awaitActivity(leader, "pg_upgrade");
    leader.crash();
    cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
    upgraded.awaitWrite();
    leader.start();
    requireFailure(leader, "was restarted");
    upgraded.requireIntact(15);
  }

  @Test
  void eachFaultAfterTheAgreementCompletesTheUpgrade() throws IOException {
    var leader = start("upgrade-completes", "13", "15", UpgradedCluster.UPGRADABLE_17, "18");

    // The leader's host stays down, and the linked standby takes over.
    begin(leader, 15);
    var linked = node(status(leader).path("linked").path(0).asText());
    var first = leader;
    spinUntil(
        () -> UncheckedFiles.read(linked.stateDir().resolve("voter.json")).contains("generation"));
    first.crash();
    assertThat(cluster.awaitPrimary(cluster.others(first), TestCluster.TIMEOUT)).isEqualTo(linked);
    upgraded.awaitWrite();
    first.start();
    leader = requireSuccess(15);

    // All hosts fail while the leader swaps its directories.
    var second = leader;
    var swapped = second.stateDir().resolve("control/swapped-directory");
    var before = Files.readString(swapped);
    begin(second, 17);
    spinUntil(() -> !UncheckedFiles.read(swapped).equals(before));
    second.crash();
    cluster.others(second).forEach(JvmNode::crash);
    cluster.startAll();
    leader = requireSuccess(17);

    begin(leader, 18);
    awaitActivity(leader, "collecting planner statistics");
    leader.killAgent();
    leader.start();
    requireSuccess(18);
  }

  @Test
  void eachFaultBeforeTheOutageLeavesNothingBehind() throws IOException {
    var leader = start("upgrade-early", "15", "17");
    for (var activity : List.of("trying PostgreSQL", "rehearsing", "creating the new")) {
      begin(leader, 17);
      awaitActivity(leader, activity);
      if (activity.equals("rehearsing")) {
        leader.killAgent();
      } else {
        leader.crash();
        cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
      }
      leader.start();
      leader = requireFailure(leader, "was restarted");
    }

    var standby = cluster.others(leader).getFirst();
    begin(leader, 17);
    spinUntil(() ->
        upgraded.beside(".*\\.upgrade-work").stream()
            .anyMatch(it -> it.startsWith(standby.folder())));
    standby.crash();
    standby.start();
    requireFailure(leader, standby.name());
    upgraded.requireIntact(15);
  }

  @Test
  void clientsOfPgBouncerOnlyWaitIfPgUpgradeFailsOrHangs() throws IOException {
    create("upgrade-fails", "15", "17");
    var poolers = PgBouncers.configure(cluster);
    var leader = upgraded.start();
    poolers.startAll();
    upgraded.beginWrites();
    try (var load = poolers.load(cluster.others(leader).getFirst(), "-c", "2", "-R", "20")) {
      leader.operate("upgrade", "--to", "17", "--check");
      leader.execute("CREATE VIEW v AS SELECT checkpoints_timed FROM pg_stat_bgwriter");
      request(leader, "confirm", status(leader));
      awaitActivity(leader, "running pg_upgrade");
      requireFailure(leader, "checkpoints_timed");
      leader.execute("DROP VIEW v");

      leader.operate("upgrade", "--to", "17", "--check", "--max-outage", "30s");
      request(leader, "confirm", status(leader));
      spinUntil(() -> pgUpgrade(leader).length > 0);
      OsProcess.signal("STOP", pgUpgrade(leader));
      requireFailure(leader, "limit of 30 s");
      var result = load.finish();
      assertThat(result.errors()).isEmpty();
      assertThat(result.slowest()).isGreaterThan(Duration.ofSeconds(29));
    }
    upgraded.requireIntact(15);
    assertThat(pgUpgrade(leader)).isEmpty();
  }

  @Test
  void aFullDiskDuringPgUpgradeLeavesTheOldVersion() throws IOException {
    create("upgrade-full", "15", "17");
    var disks = SmallDisk.underAll(cluster);
    var leader = upgraded.start();
    var disk = disks.get(cluster.nodes().indexOf(leader));
    upgraded.beginWrites();

    begin(leader, 17);
    awaitActivity(leader, "pg_upgrade");
    disk.fill();
    cluster.await(
        "the end of the upgrade",
        TestCluster.TIMEOUT,
        () -> leader.log().stream().anyMatch(it -> it.contains("to PostgreSQL 17 has stopped")));

    disk.makeRoom();

    requireFailure(leader, "No space left on device");
    upgraded.requireIntact(15);
  }

  @Test
  void aRevertSurvivesItsMemberAndAllHosts() throws IOException {
    var leader = start("upgrade-reverts", "15", "17");
    for (var losesAllHosts : List.of(false, true)) {
      // No writes from here on: a revert gives them up.
      upgraded.requireIntact(15);
      var kept = upgradeWithoutTerminal(leader);
      cluster.leader().execute("CREATE TABLE given_up ()");
      var swapped = kept.stateDir().resolve("control/swapped-directory");
      var before = Files.exists(swapped) ? Files.readString(swapped) : "";
      request(kept, "revert", status(kept));
      if (losesAllHosts) {
        spinUntil(() -> Files.exists(swapped) && !UncheckedFiles.read(swapped).equals(before));
        kept.crash();
        cluster.others(kept).forEach(JvmNode::crash);
      } else {
        awaitActivity(kept, "returning to the old data");
        kept.killAgent();
      }
      cluster.startAll();
      cluster.awaitPrimary(List.of(kept), TestCluster.TIMEOUT);
      assertThat(kept.operate("upgrade")).contains("runs PostgreSQL 15 again");
      leader = upgraded.awaitWhole();
      assertThat(leader.query("SELECT to_regclass('given_up') IS NULL")).containsExactly("t");
      upgraded.beginWrites();
    }
    upgraded.requireIntact(15);
  }

  @Test
  void dataThatFinishHasBegunToDeleteIsNoWayBack() throws IOException {
    var kept = upgradeWithoutTerminal(start("upgrade-finish", "15", "17"));
    var old =
        upgraded.beside(".*\\.replaced").stream()
            .filter(it -> it.startsWith(kept.folder()))
            .findFirst()
            .orElseThrow();
    // Enough files for the deletion to last until the agent is killed.
    var filler = Files.createDirectory(old.resolve("base/99999"));
    for (var file = 0; file < 50_000; file++) {
      Files.createFile(filler.resolve("" + file));
    }

    Files.setOwner(filler, Files.getOwner(old));
    try (var _ =
        kept.terminal("upgrade", "--finish", "--force")
            .start(cluster.logs().resolve("finish.log"))) {
      spinUntil(
          () -> IntStream.range(0, 100).anyMatch(it -> Files.notExists(filler.resolve("" + it))));
      kept.killAgent();
    }
    kept.start();
    upgraded.awaitWhole();

    assertThatThrownBy(() -> kept.operate("upgrade", "--revert", "--force"))
        .hasMessageFindingMatch("the old data is gone|no reachable member has kept");
    kept.operate("upgrade", "--finish", "--force");
    assertThat(upgraded.beside(".*\\.replaced.*")).isEmpty();
    upgraded.requireIntact(17);
  }

  /** Kills the command during the check. Returns the member that has kept the old data. */
  private JvmNode upgradeWithoutTerminal(JvmNode leader) throws IOException {
    var kept = cluster.others(leader).getLast();
    requestMark = leader.logMark();
    var command = leader.terminal("upgrade", "--to", "17", "--keep", kept.name(), "--force");
    try (var terminal = command.start(cluster.logs().resolve("terminal.log"))) {
      awaitActivity(leader, "rehearsing");
      terminal.signal("KILL");
    }
    awaitActivity(leader, "collecting planner statistics");
    assertThat(leader.operate("upgrade")).contains("Success");
    upgraded.awaitWhole();
    return kept;
  }

  private static long[] pgUpgrade(JvmNode node) {
    return Arrays.stream(OsProcess.of(node.folder()))
        .filter(it -> OsProcess.title(it).matches("\\S*/pg_upgrade\\W.*"))
        .toArray();
  }

  private void request(JvmNode node, String step, JsonNode status) {
    requestMark = node.logMark();
    var body = "{\"step\": \"%s\", \"id\": %s}".formatted(step, status.path("id"));
    var answer = node.rest().post("/upgrade", body, TestCluster.TIMEOUT);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
  }

  private void create(String name, String... versions) throws IOException {
    upgraded =
        new UpgradedCluster(TestCluster.onLoopback(name, 3, UpgradedCluster.strict()), versions);
    cluster = upgraded.cluster;
  }

  private JvmNode start(String name, String... versions) throws IOException {
    create(name, versions);
    var leader = upgraded.start();
    upgraded.beginWrites();
    return leader;
  }

  private void begin(JvmNode leader, int to) {
    requestMark = leader.logMark();
    var body = "{\"step\": \"check\", \"confirm\": true, \"to\": %d}".formatted(to);
    var answer = leader.rest().post("/upgrade", body, TestCluster.TIMEOUT);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
  }

  /** Returns the leader. */
  private JvmNode requireFailure(JvmNode owner, String reason) {
    var leader = upgraded.awaitWhole();
    assertThatThrownBy(() -> owner.operate("upgrade"))
        .hasMessageContainingAll("keeps PostgreSQL 15", reason);
    upgraded.awaitWrite();
    return leader;
  }

  /** Returns the leader. */
  private JvmNode requireSuccess(int major) {
    var leader = upgraded.awaitWhole();
    assertThat(leader.operate("upgrade")).contains("Success: the cluster runs PostgreSQL " + major);
    upgraded.requireIntact(major);
    upgraded.beginWrites();
    return leader;
  }

  private void awaitActivity(JvmNode node, String activity) {
    spinUntil(() ->
        node.logSince(requestMark).stream().anyMatch(it -> it.contains("upgrade: " + activity)));
  }

  /** A step may last less than the interval of {@code await}. The wait includes the check. */
  private void spinUntil(BooleanSupplier condition) {
    var deadline = System.nanoTime() + TestCluster.TIMEOUT.multipliedBy(2).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as(cluster::state).isNegative();
      LockSupport.parkNanos(2_000_000);
    }
  }

  private static JsonNode status(JvmNode node) throws IOException {
    return new ObjectMapper()
        .readTree(
            node.rest().post("/upgrade", "{\"step\": \"status\"}", TestCluster.TIMEOUT).body());
  }

  private JvmNode node(String name) {
    return cluster.nodes().stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }
}
