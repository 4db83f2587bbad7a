package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code stop-cluster} and {@code start-cluster}. */
@Tag("operations")
class ClusterStopTest {
  private final TestCluster cluster = TestCluster.inQuorumMode("cluster-stop", 3);

  @AfterEach
  void end() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSameLeaderReturnsAlsoAfterAllHostsHaveRebooted(boolean usesEtcd) {
    if (usesEtcd) {
      cluster.useOwnEtcd();
    }
    var leader = startWithRows();
    var other = cluster.others(leader).getFirst();
    var timeline = cluster.awaitTimeline(leader);

    stop(other);
    assertThatThrownBy(() -> other.operate("restart", "--force", other.name()))
        .hasMessageContaining("start-cluster");
    assertDoctorNamesTheStop(other);
    System.out.println(other.operate("start-cluster", "--force"));
    assertThat(cluster.awaitHealthy()).isEqualTo(leader);
    if (!usesEtcd) {
      assertThat(cluster.awaitTimeline(leader)).isEqualTo(timeline);
    }

    stop(other);
    cluster.nodes().forEach(JvmNode::crash);
    cluster.startAll();
    cluster.await(
        "all agents",
        TestCluster.TIMEOUT,
        () -> cluster.nodes().stream().allMatch(this::knowsStop));
    assertThat(other.operate("list")).contains("cluster_stopped").doesNotContain("ALARM");
    assertDoctorNamesTheStop(other);
    assertThat(cluster.nodes()).noneMatch(JvmNode::isPostgresRunning);
    System.out.println(other.operate("start-cluster", "--force"));
    assertThat(cluster.awaitHealthy()).isEqualTo(leader);
    assertThat(leader.query("SELECT count(*) FROM kept")).containsExactly("1000");
    assertThat(other.operate("show-config")).doesNotContain("stopped_leader", "pause");
  }

  @Test
  void aLostLeaderIsReplacedOnlyAtTheOperatorsRequest() {
    var leader = startWithRows();
    var others = cluster.others(leader);
    var next = others.getLast();
    stop(next);
    cluster.nodes().forEach(JvmNode::crash);
    others.forEach(JvmNode::start);
    cluster.await(
        "the other agents", TestCluster.TIMEOUT, () -> others.stream().allMatch(this::knowsStop));

    assertThatThrownBy(() -> next.operate("start-cluster", "--force"))
        .hasMessageContaining("matriarch failover --candidate");
    assertThat(others).noneMatch(JvmNode::isPostgresRunning);

    System.out.println(next.operate("failover", "--force", "--candidate", next.name()));
    System.out.println(next.operate("start-cluster", "--force"));
    assertThat(cluster.awaitHealthy(others)).isEqualTo(next);
    assertThat(next.query("SELECT count(*) FROM kept")).containsExactly("1000");
    leader.start();
    assertThat(cluster.awaitHealthy()).isEqualTo(next);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aForcedSuccessorFetchesWhatItMissedFromAStoppedStandby(boolean usesEtcd) {
    if (usesEtcd) {
      cluster.useOwnEtcd();
    }
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var others = cluster.others(leader);
    var behind = others.getLast();
    behind.stop(TestCluster.TIMEOUT);
    leader.execute("CREATE TABLE kept AS SELECT generate_series(1, 1000)");
    stop(leader);
    leader.crash();
    behind.start();
    for (var other : others) {
      cluster.await(
          "the end of the lease",
          TestCluster.TIMEOUT,
          () ->
              TestCluster.view(other)
                  .filter(it ->
                      it.members().stream().noneMatch(member -> member.role().equals("leader")))
                  .isPresent());
    }

    behind.operate("failover", "--force", "--candidate", behind.name());
    behind.operate("start-cluster", "--force");

    assertThat(cluster.awaitPrimary(others, TestCluster.TIMEOUT)).isEqualTo(behind);
    assertThat(behind.query("SELECT count(*) FROM kept")).containsExactly("1000");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theClusterStartsWithoutALeaderWhoseDataIsUnusable(boolean isUnreadable) throws IOException {
    var leader = startWithRows();
    var others = cluster.others(leader);
    stop(leader);
    leader.crash();
    if (isUnreadable) {
      Files.write(leader.dataDir().resolve("global/pg_control"), new byte[0]);
    } else {
      var wal = leader.dataDir().resolve("pg_wal");
      Files.move(wal, leader.dataDir().resolveSibling("unmounted"));
      Files.createSymbolicLink(wal, leader.dataDir().resolveSibling("wal"));
    }
    leader.start();
    cluster.await(
        "the cause",
        TestCluster.TIMEOUT,
        () -> others.getFirst().operate("list").contains("data_rejected"));

    assertThat(others.getFirst().operate("start-cluster", "--force"))
        .contains("Warning: %s is not running".formatted(leader.name()));

    assertThat(cluster.awaitPrimary(others, TestCluster.TIMEOUT).query("SELECT count(*) FROM kept"))
        .containsExactly("1000");
  }

  @Test
  void walThatTheStopLeavesUnarchivedIsReported() {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    leader.operate(
        "edit-config", "--force", "-p", "archive_mode=on", "-p", "archive_command=false");
    cluster.await(
        "the pending restart",
        TestCluster.TIMEOUT,
        () -> leader.tryQuery("SELECT 1 FROM pg_settings WHERE pending_restart").isPresent());
    leader.operate("restart", "--force", leader.name());
    cluster.awaitHealthy().execute("CREATE TABLE last ()");

    stop(leader);

    cluster.await(
        "the warning",
        TestCluster.TIMEOUT,
        () -> leader.operate("list").contains("unarchived_wal"));
    assertThat(leader.operate("stop-cluster", "--force"))
        .contains("Warning: %s: has not archived its WAL".formatted(leader.name()));
  }

  /** The command itself needs systemd, so this writes its mark. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noMemberReplacesALeaderThatWasHandedBack(boolean usesEtcd) {
    if (usesEtcd) {
      cluster.useOwnEtcd();
    }
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    var others = cluster.others(leader);
    var next = others.getLast();
    stop(next);
    next.operate("edit-config", "--force", "-s", "hand_back=begun");
    next.operate("edit-config", "--force", "-s", "hand_back=confirmed");
    cluster.await(
        "the mark", TestCluster.TIMEOUT, () -> next.operate("list").contains("handed back"));
    leader.crash();

    assertThatThrownBy(() -> next.operate("start-cluster", "--force"))
        .hasMessageContaining("being handed back");
    assertThatThrownBy(() -> next.operate("resume")).hasMessageContaining("being handed back");
    cluster.await(
        "the refusal of a failover",
        TestCluster.TIMEOUT,
        () ->
            catchThrowable(() -> next.operate("failover", "--force", "--candidate", next.name()))
                .toString()
                .contains("being handed back"));
    assertThat(others).noneMatch(JvmNode::isPostgresRunning);
  }

  /** The leader is not the first by name, which would win a tie anyway. */
  private JvmNode startWithRows() {
    cluster.startAll();
    var first = cluster.awaitHealthy();
    cluster.awaitQuorum(first, 2);
    first.operate("switchover", "--force", "--candidate", cluster.others(first).getLast().name());
    var leader = cluster.awaitHealthy();
    // Only the order of the shutdowns brings these rows to the standbys for certain.
    leader.execute(
        "SET synchronous_commit = off; CREATE TABLE kept AS SELECT generate_series(1, 1000)");
    return leader;
  }

  private void stop(JvmNode from) {
    System.out.println(from.operate("stop-cluster", "--force"));
    assertThat(cluster.nodes()).noneMatch(JvmNode::isPostgresRunning);
  }

  private static void assertDoctorNamesTheStop(JvmNode node) {
    assertThatThrownBy(() -> node.operate("doctor", "--strict"))
        .satisfies(it -> System.out.println(it.getMessage()))
        .hasMessageContainingAll("(cluster_stopped)", "run: matriarch start-cluster")
        .hasMessageNotContainingAny("failover candidate", "firewall", "matriarch resume");
  }

  private boolean knowsStop(JvmNode node) {
    return node.rest().self().filter(it -> it.path("pause").asBoolean()).isPresent();
  }
}
