package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby that an operator has run as a primary on timeline 1 costs no acknowledged commit. */
@Tag("failover")
class StandbyRunAsPrimaryTest {
  @ParameterizedTest(name = "with etcd: {0}")
  @ValueSource(booleans = {false, true})
  void aStandbyThatRanAsPrimaryIsClonedOrExcludedAndDoesNotWinTheFailover(boolean withEtcd)
      throws IOException {
    try (var cluster = TestCluster.inQuorumMode("run-as-primary", 3)) {
      if (withEtcd) {
        cluster.useOwnEtcd();
      }
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      assertThat(cluster.timeline()).isEqualTo(1);
      var stray = cluster.others(leader).getFirst();
      var good = cluster.others(leader).getLast();
      leader.execute("CREATE TABLE acknowledged AS SELECT 1 i");

      runAsPrimary(cluster, stray);
      stray.start();
      leader.execute("INSERT INTO acknowledged VALUES (2)");
      awaitRows(cluster, stray, 2);
      assertThat(stray.query("SELECT count(*) FROM pg_class WHERE relname = 'stray'"))
          .containsExactly("0");
      cluster.awaitQuorum(leader, 2);

      // After a run as a standby, only its position gives it away.
      runAsPrimary(cluster, stray);
      cluster.asPostgres("touch", stray.dataDir().resolve("standby.signal").toString()).require();
      pgCtl(cluster, stray, "start");
      pgCtl(cluster, stray, "stop");
      stray.start();
      cluster.await(
          "the condition",
          TestCluster.TIMEOUT,
          () -> leader.rest().json("/cluster").toString().contains("\"ahead_of_leader\""));
      cluster.await("its stop", TestCluster.TIMEOUT, () -> !stray.isPostgresRunning());
      assertThat(stray.rest().get("/replica").ok()).isFalse();
      cluster.await(
          "a synchronous set without it",
          TestCluster.TIMEOUT,
          () -> !leader.query("SHOW synchronous_standby_names").getFirst().contains(stray.name()));
      leader.execute("INSERT INTO acknowledged VALUES (3)");
      cluster.awaitQuorum(leader, 1);

      leader.crash();
      assertThat(cluster.awaitPrimary(List.of(stray, good), TestCluster.TIMEOUT)).isEqualTo(good);
      awaitRows(cluster, good, 3);
      assertThat(stray.isPostgresRunning()).isFalse();

      good.operate("reinit", stray.name(), "--force");
      awaitRows(cluster, stray, 3);
    }
  }

  private static void runAsPrimary(TestCluster cluster, JvmNode node) throws IOException {
    node.stop(TestCluster.TIMEOUT);
    Files.delete(node.dataDir().resolve("standby.signal"));
    pgCtl(cluster, node, "start");
    node.execute(
        "SET synchronous_commit = local; CREATE TABLE stray AS SELECT generate_series(1, 30000) i");
    pgCtl(cluster, node, "stop");
  }

  private static void pgCtl(TestCluster cluster, JvmNode node, String action) {
    cluster
        .asPostgres(
            PostgresPrograms.usual().path("pg_ctl"),
            "--pgdata=" + node.dataDir(),
            "--log=" + node.dataDir().resolve("manual.log"),
            action)
        .require();
  }

  private static void awaitRows(TestCluster cluster, JvmNode node, int rows) {
    cluster.await(
        "%d rows on %s".formatted(rows, node),
        TestCluster.TIMEOUT,
        () -> node.tryQuery("SELECT count(*) FROM acknowledged").orElse("").equals("" + rows));
  }
}
