package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An adopted server whose abandoned slot has let it come close to wraparound. */
@Tag("operations")
class WraparoundConditionTest {
  private static final Pattern ID =
      Pattern.compile("\\(wraparound_near\\)\n.*\n.*matriarch acknowledge (\\S+)");

  @Test
  void theWarningCanBeAcknowledgedButNotTheAlarmAndThereIsNoFailover() throws IOException {
    var settings =
        TestCluster.quorumMode()
            .with("commit_timeout", "2")
            .with("postgresql.parameters.wal_level", "logical")
            .with("postgresql.parameters.autovacuum_naptime", "1");
    try (var cluster = TestCluster.onLoopback("wraparound", 3, settings)) {
      var leader = cluster.node(1);
      var standby = cluster.node(2);
      age(cluster, leader);
      cluster.startAll();
      cluster.awaitQuorum(cluster.awaitHealthy(), 2);
      var timeline = cluster.timeline();

      awaitList(cluster, "WARNING wraparound_near", "replication slot 'orders'");
      var warning = ID.matcher(standby.terminal("doctor").run());
      assertThat(warning.find()).isTrue();
      var id = warning.group(1);
      assertThatThrownBy(() -> standby.operate("acknowledge", id)).hasMessageContaining("--reason");
      assertThat(standby.operate("acknowledge", id, "--reason", "the consumer returns tonight"))
          .contains("Acknowledged " + id + " on node1");
      assertThat(leader.terminal("doctor").run())
          .contains(id + " (node1)", "Reason: the consumer returns tonight")
          .doesNotContain("acknowledge " + id);

      assertThatThrownBy(() ->
              leader.execute(
                  "DO $$ BEGIN SET synchronous_commit = off; LOOP PERFORM pg_current_xact_id();"
                      + " COMMIT; END LOOP; END $$"))
          .hasMessageContaining("is not accepting commands");
      awaitList(cluster, "ALARM wraparound_reached", "pg_drop_replication_slot('orders')");
      assertThat(standby.operate("explain")).contains("PostgreSQL refuses all writes");
      assertThatThrownBy(() -> standby.operate("doctor"))
          .hasMessageContainingAll(
              "error    cluster: node1: PostgreSQL refuses", "no longer found");
      assertThatThrownBy(() -> standby.operate("acknowledge", id, "--reason", "again"))
          .hasMessageContaining("cannot be acknowledged");
      Await.holdsFor(Duration.ofSeconds(6), () -> leader.rest().isPrimary(), cluster::state);

      leader.execute("SELECT pg_drop_replication_slot('orders')");
      cluster.await(
          "the end of the alarm",
          TestCluster.TIMEOUT,
          () -> !standby.rest().get("/cluster").body().contains("wraparound_"));
      leader.execute("CREATE TABLE works ()");
      assertThat(cluster.timeline()).isEqualTo(timeline);
      standby.operate("acknowledge", id, "--withdraw");
      assertThat(standby.operate("show-config")).doesNotContain("acknowledged_findings");
    }
  }

  private static void age(TestCluster cluster, JvmNode node) throws IOException {
    var next = 2_144_480_000L;
    ForeignData.make(node);
    UncheckedFiles.append(node.dataDir().resolve("postgresql.conf"), "wal_level = logical\n");
    ForeignData.start(node);
    node.execute("SELECT pg_create_logical_replication_slot('orders', 'pgoutput')");
    ForeignData.stop(node);
    var program = PostgresPrograms.usual().path("pg_resetwal");
    cluster.asPostgres(program, "-x" + next, node.dataDir().toString()).require();
    var file = node.dataDir().resolve("pg_xact/%04X".formatted(next >> 20));
    Files.setOwner(Files.write(file, new byte[256 << 10]), Files.getOwner(node.dataDir()));
    ForeignData.start(node);
    ForeignData.stop(node);
  }

  private static void awaitList(TestCluster cluster, String... parts) {
    var code = parts[0].replaceFirst(".* ", "");
    var standby = cluster.node(2);
    cluster.await(
        code, TestCluster.TIMEOUT, () -> standby.rest().get("/cluster").body().contains(code));
    assertThat(standby.operate("list")).contains(parts);
  }
}
