package dev.matriarch.multijvm.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("topology")
class DelayedReplicaTest {
  private static final String PARAMETERS = "  parameters:\n    unix_socket_directories";
  private static final String DELAYED =
      "  parameters:\n    recovery_min_apply_delay: 1h\n    unix_socket_directories";
  private static final String ROWS = "SELECT count(*) FROM precious";

  @Test
  void aManualFailoverIsRefusedUntilItCanFetchWhatOnlyTheDelayedReplicaHas() {
    try (var cluster = TestCluster.inQuorumMode("delayed-forced", 3)) {
      cluster.startAll();
      var old = cluster.awaitHealthy();
      var next = cluster.others(old).getFirst();
      var delayed = cluster.others(old).getLast();
      delayed.edit(PARAMETERS, DELAYED);
      delayed.hangUp();
      await(
          cluster,
          "a set without it",
          () -> cluster.withRole(old, "quorum_standby").equals(List.of(next)));
      next.stop(TestCluster.TIMEOUT);
      old.execute("CREATE TABLE precious AS SELECT generate_series(1, 10)");
      var end = old.query("SELECT pg_current_wal_lsn()").getFirst();
      await(
          cluster,
          "the WAL",
          () ->
              delayed
                  .query("SELECT pg_last_wal_receive_lsn() >= '%s'".formatted(end))
                  .contains("t"));
      old.crash();
      next.start();
      await(cluster, "the standby", () -> next.tryQuery("SELECT 1").isPresent());
      await(cluster, "no leader", () -> next.operate("list").contains("no_leader"));

      assertThatThrownBy(() -> next.operate("failover", "--force", "--candidate", next.name()))
          .hasMessageContaining("Remove recovery_min_apply_delay");
      delayed.edit(DELAYED, PARAMETERS);
      delayed.hangUp();
      await(
          cluster,
          "the new tags",
          () -> !next.rest().get("/cluster").body().contains("recovery_min_apply_delay"));
      next.operate("failover", "--force", "--candidate", next.name());

      assertThat(next.query(ROWS)).containsExactly("10");
    }
  }

  @Test
  void aFailoverFetchesWhatASynchronousDelayedReplicaHasNotReplayed() {
    try (var cluster = TestCluster.inQuorumMode("delayed-synchronous", 3)) {
      cluster.startAll();
      var old = cluster.awaitHealthy();
      var next = cluster.others(old).getFirst();
      var delayed = cluster.others(old).getLast();
      delayed.edit(PARAMETERS, DELAYED);
      delayed.setTags(Map.of("sync_priority", "1"));
      delayed.hangUp();
      await(
          cluster,
          "the delay",
          () -> delayed.query("SHOW recovery_min_apply_delay").contains("1h"));
      next.stop(TestCluster.TIMEOUT);
      old.execute("CREATE TABLE precious ()");
      old.execute("INSERT INTO precious SELECT FROM generate_series(1, 10)");
      await(
          cluster,
          "a set with it alone",
          () -> cluster.withRole(old, "quorum_standby").equals(List.of(delayed)));
      old.crash();

      next.start();

      assertThat(cluster.awaitPrimary()).isEqualTo(next);
      assertThat(next.query(ROWS)).containsExactly("10");
    }
  }

  /** The delayed replica's vote is needed for the majority. */
  @Test
  void keepsItsProcessAndItsOldRowsThroughAFailover() {
    try (var cluster = TestCluster.inQuorumMode("delayed", 3)) {
      cluster.startAll();
      var old = cluster.awaitHealthy();
      var next = cluster.others(old).getFirst();
      var delayed = cluster.others(old).getLast();
      old.execute("CREATE TABLE precious AS SELECT generate_series(1, 10)");
      await(cluster, "the rows", () -> delayed.tryQuery(ROWS).equals(Optional.of("10")));
      delayed.edit(PARAMETERS, DELAYED);
      delayed.hangUp();
      await(
          cluster,
          "the delay",
          () -> delayed.query("SHOW recovery_min_apply_delay").contains("1h"));
      await(
          cluster,
          "a set without it",
          () -> cluster.withRole(old, "quorum_standby").equals(List.of(next)));
      old.execute("DELETE FROM precious");
      await(
          cluster,
          "a record without it",
          () -> delayed.rest().self().filter(it -> !it.has("quorum_standby")).isPresent());
      var process = delayed.guarded().orElseThrow();

      old.crash();

      assertThat(cluster.awaitPrimary()).isEqualTo(next);
      await(cluster, "the state waiting", () -> state(next, delayed).equals("waiting"));
      assertThat(next.operate("explain", delayed.name())).contains("it is a delayed replica");
      Await.holdsFor(
          Duration.ofSeconds(4), // an ordinary standby is compared with its leader after 3 s
          () ->
              delayed.guarded().equals(Optional.of(process)) && delayed.query(ROWS).contains("10"),
          cluster::state);

      delayed.edit(DELAYED, PARAMETERS);
      delayed.hangUp();
      cluster.awaitHealthy(List.of(next, delayed));
      await(cluster, "the deletion", () -> delayed.tryQuery(ROWS).equals(Optional.of("0")));
    }
  }

  private static String state(JvmNode seenBy, JvmNode member) {
    return TestCluster.view(seenBy)
        .flatMap(it -> it.member(member.name()))
        .map(ClusterView.Member::state)
        .orElse("");
  }

  private static void await(TestCluster cluster, String what, BooleanSupplier condition) {
    cluster.await(what, TestCluster.TIMEOUT, condition);
  }
}
