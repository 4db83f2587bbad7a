package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.store.EtcdServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Agents take over PostgreSQL servers that are already running. */
@Tag("operations")
class AdoptionTest {
  private final TestCluster cluster = TestCluster.inQuorumMode("adoption", 3);

  @AfterEach
  void end() {
    cluster.close();
  }

  /**
   * The state that Patroni leaves: two running members, with settings that differ from the file.
   */
  @Test
  void runningServersAreAdoptedWithTheirSettingsAndTheRestCopiesThem() throws IOException {
    // The last by name, which would not bootstrap if all three were equal.
    var first = cluster.node(3);
    ForeignData.make(first);
    Files.writeString(
        first.dataDir().resolve("postgresql.conf"),
        "work_mem = '5MB'\n",
        StandardOpenOption.APPEND);
    Files.writeString(
        first.dataDir().resolve("patroni.dynamic.json"),
        """
        {"ttl": 5, "retry_timeout": 10, "synchronous_mode": "quorum", "pause": true, "postgresql":
        {"parameters": {"max_connections": 40, "shared_buffers": "16MB", "wal_keep_size": "32MB"}}}
        """);
    ForeignData.start(first);
    assertThat(
            first.operate(
                "--generate-config",
                "--dsn=host=%s port=%d user=postgres"
                    .formatted(first.place().host(), first.place().postgresPort())))
        .contains("work_mem: 5MB", "data_dir: " + first.dataDir());
    first.execute("CREATE TABLE kept AS SELECT generate_series(1, 5000) AS n");
    ForeignData.copy(first, cluster.node(2));
    ForeignData.start(cluster.node(2));
    var started = startTime(first);
    cluster.startAll();
    assertThat(cluster.awaitHealthy()).isEqualTo(first);
    assertThat(startTime(first)).isEqualTo(started);
    assertThat(first.guarded()).as("guardian").isPresent();
    for (var node : cluster.nodes()) {
      assertThat(node.query("SELECT count(*) FROM kept")).containsExactly("5000");
    }
    cluster.awaitQuorum(first, 2);
    assertThat(startTime(first)).isEqualTo(started);
    assertThat(cluster.node(1).query("SHOW max_connections"))
        .as("not the 30 of bootstrap.dcs")
        .containsExactly("40");
    assertThat(first.query("SHOW work_mem")).as("of its own configuration").containsExactly("5MB");
    assertReportedAsUnguarded(first);
    // The guardian must also be able to stop an adopted PostgreSQL.
    first.killAgent();
    var next = cluster.awaitPrimary(cluster.others(first), Duration.ofSeconds(30));
    cluster.await(
        "the end of the old primary", Duration.ofSeconds(10), () -> !first.isPostgresRunning());
    assertThat(next.query("SELECT count(*) FROM kept")).containsExactly("5000");
    first.start();
    assertThat(cluster.awaitHealthy()).isEqualTo(next);
    assertThat(first.query("SHOW matriarch.commit_guard")).containsExactly("on");
  }

  private void assertReportedAsUnguarded(JvmNode leader) {
    cluster.await(
        "a forecast that promises nothing for canceled commits",
        TestCluster.TIMEOUT,
        () -> leader.rest().get("/cluster").body().contains("a client has canceled could be lost"));
    assertThat(leader.rest().get("/metrics").body())
        .containsPattern("matriarch_condition\\{.*commit_guard_missing.*" + leader.name());
    assertThat(leader.terminal("doctor", "-f", "tsv").run())
        .containsPattern("\\bnote\\t.*commit_guard_missing.*matriarch restart " + leader.name());
  }

  @Test
  void stoppedDataIsAdoptedAndARunningPrimaryOfAnotherClusterIsLeftAlone() throws IOException {
    var last = cluster.node(3);
    ForeignData.make(last);
    cluster.node(1).start();
    cluster.node(2).start();
    last.start();
    assertThat(cluster.awaitHealthy()).as("though its agent comes last").isEqualTo(last);

    // A replacement host that runs the PostgreSQL of another cluster.
    var stranger = cluster.node(2);
    stranger.crash();
    ForeignData.clear(stranger);
    ForeignData.make(stranger);
    ForeignData.start(stranger);
    var started = startTime(stranger);
    var mark = stranger.logMark();
    stranger.start();
    cluster.await(
        "a refusal in the log",
        Duration.ofSeconds(20),
        () ->
            stranger.logSince(mark).stream()
                .anyMatch(it -> it.contains("belongs to another cluster")));
    Await.holdsFor(
        Duration.ofSeconds(3),
        () ->
            startTime(stranger).equals(started)
                && !stranger.rest().isPrimary()
                && !stranger.rest().get("/replica").ok(),
        cluster::state);
    assertThat(stranger.stop(Duration.ofSeconds(20))).isZero();
    assertThat(startTime(stranger)).isEqualTo(started);
  }

  @ParameterizedTest(name = "with etcd: {0}")
  @ValueSource(booleans = {false, true})
  void aStandbyDoesNotBootstrapWhileTheLastPrimaryCannotStart(boolean withEtcd) throws IOException {
    if (withEtcd) {
      cluster.useEtcd(EtcdServers.onLoopback(cluster.folder()).hosts());
    }
    var primary = cluster.node(3);
    var standby = cluster.node(1);
    ForeignData.make(primary);
    ForeignData.start(primary);
    ForeignData.copy(primary, standby);
    primary.execute("CREATE TABLE kept AS SELECT 1 AS n");
    ForeignData.stop(primary);
    var settings = primary.dataDir().resolve("postgresql.auto.conf");
    Files.writeString(settings, "work_mem = 'invalid'\n");
    if (withEtcd) {
      // Without a member list, the others know only of agents that have registered.
      primary.start();
      cluster.await(
          "the last primary's agent to reach etcd",
          TestCluster.TIMEOUT,
          () ->
              primary.logSince(0).stream()
                  .anyMatch(it -> it.contains("cannot acquire the leader key")));
    }
    cluster.startAll();
    cluster.await(
        "the standby to wait for the last primary",
        TestCluster.TIMEOUT,
        () ->
            standby.logSince(0).stream()
                .anyMatch(it -> it.endsWith("waiting for the WAL position of node3")));
    Await.holdsFor(Duration.ofSeconds(5), () -> !standby.rest().isPrimary(), cluster::state);

    Files.writeString(settings, "");
    assertThat(cluster.awaitHealthy()).isEqualTo(primary);
    assertThat(standby.query("SELECT n FROM kept")).containsExactly("1");
  }

  private static List<String> startTime(JvmNode node) {
    return node.query("SELECT pg_postmaster_start_time()::text");
  }
}
