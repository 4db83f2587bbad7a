package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Agents and hosts die in each step of an upgrade. No terminal follows it, and nobody repairs
 * anything.
 */
@Tag("long")
@SuppressWarnings("NullAway.Init")
class UpgradeFaultsTest {
  private UpgradedCluster upgraded;
  private TestCluster cluster;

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
            leader.rest().post("/upgrade", "{\"step\": \"abort\"}", TestCluster.PATIENCE).status())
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
    cluster.awaitPrimary(cluster.others(leader), TestCluster.PATIENCE);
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
    assertThat(cluster.awaitPrimary(cluster.others(first), TestCluster.PATIENCE)).isEqualTo(linked);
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

  private JvmNode start(String name, String... versions) throws IOException {
    upgraded =
        new UpgradedCluster(TestCluster.onLoopback(name, 3, UpgradedCluster.strict()), versions);
    cluster = upgraded.cluster;
    var leader = upgraded.start();
    upgraded.beginWrites();
    return leader;
  }

  private static void begin(JvmNode leader, int to) {
    var body = "{\"step\": \"check\", \"confirm\": true, \"to\": %d}".formatted(to);
    var answer = leader.rest().post("/upgrade", body, TestCluster.PATIENCE);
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
    var mark = node.logMark();
    spinUntil(
        () -> node.logSince(mark).stream().anyMatch(it -> it.contains("upgrade: " + activity)));
  }

  /** A step may last less than the interval of {@code await}. The wait includes the check. */
  private void spinUntil(BooleanSupplier condition) {
    var deadline = System.nanoTime() + TestCluster.PATIENCE.multipliedBy(2).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as(cluster::state).isNegative();
      LockSupport.parkNanos(2_000_000);
    }
  }

  private static JsonNode status(JvmNode node) throws IOException {
    return new ObjectMapper()
        .readTree(
            node.rest().post("/upgrade", "{\"step\": \"status\"}", TestCluster.PATIENCE).body());
  }

  private JvmNode node(String name) {
    return cluster.nodes().stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }
}
