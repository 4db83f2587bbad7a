package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The defaults of {@code synchronous_mode} and {@code synchronous_mode_strict}. */
@Tag("operations")
class DefaultModeTest {
  private static final String NOT_SET = "synchronous_mode is not set";
  private static final String STRICT = "synchronous_mode_strict";
  private static final String LAST = "is the last synchronous standby";
  private static final String PERIODS = "matriarch_unreplicated_periods_total";

  @Test
  void newDataGetsQuorumModeAndExistingDataNeedsAChoice() {
    try (var cluster = TestCluster.onLoopback("default-mode", 1)) {
      cluster.node(1).edit("    synchronous_mode: false\n", "");
      cluster.startAll();
      var node = cluster.awaitHealthy();
      assertThat(mode(node)).isEqualTo("quorum");

      var unchosen = "{\"%s\": null}".formatted(STRICT);
      assertThat(node.rest().patch("/config", unchosen, TIMEOUT).ok()).isTrue();
      assertThatThrownBy(() -> node.operate("doctor")).hasMessageContaining(STRICT + " is not set");

      assertThatThrownBy(
              () -> node.operate("edit-config", "--force", "-s", "synchronous_mode=null"))
          .hasMessageContaining("synchronous_mode is quorum now");
      assertThat(mode(node)).isEqualTo("quorum");

      // This leaves what an earlier version, or Patroni, has stored.
      var removal = "{\"synchronous_mode\": null}";
      assertThat(node.rest().patch("/config", removal, TIMEOUT).ok()).isTrue();
      assertThat(node.stop(Duration.ofSeconds(60))).isZero();
      node.start();
      cluster.awaitHealthy();
      assertThat(mode(node)).isEmpty();
      assertThatThrownBy(() -> node.operate("doctor")).hasMessageContaining(NOT_SET);

      node.operate("edit-config", "--force", "-s", "synchronous_mode=off");
      assertThat(node.terminal("doctor").run()).doesNotContain(NOT_SET);
    }
  }

  @Test
  void aNewClusterOfThreeCommitsAloneOnlyBeforeItsFirstStandby() throws Exception {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.initialized("default-strict", Network.Family.IPV4)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      leader.execute("CREATE TABLE written (n int)");
      assertThat(leader.operate("show-config")).contains(STRICT + ": after_first_standby");
      assertThat(leader.rest().metric(PERIODS)).hasValue(1.0);
      var away = cluster.others(leader).getFirst();
      var last = cluster.others(leader).getLast();

      // Each standby is restarted right after the previous member.
      leader.operate("restart", "--role", "replica", "--force");
      cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);

      leader.operate("maintenance", away.name(), "on");
      assertThatThrownBy(() -> leader.operate("maintenance", last.name(), "on", "--drain"))
          .hasMessageContaining(LAST);
      assertThatThrownBy(() -> leader.operate("reinit", last.name(), "--force"))
          .hasMessageContaining(LAST);
      assertThatThrownBy(() -> leader.operate("restart", last.name(), "--force"))
          .hasMessageContaining(LAST);
      leader.execute("INSERT INTO written VALUES (1)");

      // The only standby fails and returns with new data. The commit waits for that data.
      last.crash();
      Files.move(last.dataDir(), last.dataDir().resolveSibling("lost"));
      cluster.await("the alarm", TIMEOUT, () -> leader.operate("list").contains("commits_blocked"));
      var commit =
          new FutureTask<>(() -> leader.executeSlow("INSERT INTO written VALUES (2)"), true);
      Thread.ofVirtual().start(commit);
      assertThatThrownBy(() -> commit.get(3, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
      last.start();
      commit.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(leader.rest().metric(PERIODS)).hasValue(1.0);

      // An operator can still choose to commit alone, and that leaves a record.
      last.crash();
      leader.operate("edit-config", "--force", "-s", STRICT + "=false");
      leader.execute("INSERT INTO written VALUES (3)");
      cluster.await("the count", TIMEOUT, () -> leader.rest().metric(PERIODS).orElse(0.0) == 2);
      assertThat(leader.log()).filteredOn(it -> it.contains("without replication")).hasSize(2);
      assertThat(leader.operate("events", "-f", "tsv").lines())
          .filteredOn(it -> it.contains("commits_unreplicated"))
          .hasSize(2);
    }
  }

  private static String mode(JvmNode node) {
    return node.rest().json("/config").orElseThrow().path("synchronous_mode").asText();
  }
}
