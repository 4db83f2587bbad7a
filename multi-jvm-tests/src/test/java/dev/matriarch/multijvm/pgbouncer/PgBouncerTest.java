package dev.matriarch.multijvm.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Planned operations cause no errors for PgBouncer's clients. */
@Tag("clients")
class PgBouncerTest {
  private static final String[] LIGHT = {"-c", "4", "-R", "40"};

  /** Far less than the deadline of a pause, so the agents have resumed it themselves. */
  private static final Duration SHORT = Duration.ofSeconds(10);

  @Tag("timing-cluster")
  @Test
  void aSwitchoverARestartAndTheStopOfTheLeaderCostNoError() {
    try (var pooled = PooledCluster.of(TestCluster.inQuorumMode("pgbouncer", 3))) {
      pooled.ready();
      var slowest = pooled.withoutErrors(() -> plannedWork(pooled), LIGHT);
      assertThat(slowest).isLessThan(SHORT);
    }
  }

  private static void plannedWork(PooledCluster pooled) {
    var answer = pooled.switchOver(pooled.cluster().leader());
    assertThat(answer.body()).matches("Successfully switched over to \"node.\"");
    var leader = pooled.ready();
    assertThat(leader.rest().post("/restart", "{}", TestCluster.TIMEOUT).body())
        .isEqualTo("restarted successfully");
    assertThat(pooled.ready().stop(TestCluster.TIMEOUT)).isZero();
    assertThat(pooled.poolers().isPaused(leader)).isFalse();
  }

  @Tag("timing-cluster")
  @Test
  void withEtcd() {
    try (var pooled = PooledCluster.of(TestCluster.inQuorumMode("pgbouncer-etcd", 3))) {
      pooled.cluster().useOwnEtcd();
      pooled.ready();
      assertThat(pooled.withoutErrors(() -> plannedWork(pooled), LIGHT)).isLessThan(SHORT);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void withTlsAndEachKindOfClientAndAfterADeadHost(String version) throws SQLException {
    var program = Unpacked.path("pgbouncer", version).toString();
    try (var cluster =
        TestCluster.onVirtualNetwork("pgbouncer-" + version, 3, TestCluster.quorumMode())) {
      var poolers = PgBouncers.configure(cluster, program).withTls();
      var pooled = new PooledCluster(cluster, poolers);
      var through = cluster.others(pooled.ready()).getFirst();
      var failures = new CopyOnWriteArrayList<SQLException>();
      var log = WriteLog.create(poolers.target(through), "trial", failures::add);
      var plan = new RowWriter.Plan("jdbc", SHORT, Duration.ofMillis(20), Duration.ofMillis(50));
      try (var _ = RowWriter.inTurn(List.of(poolers.target(through)), plan, log);
          var idle = poolers.load(through, "-c", "200", "-R", "20");
          var logins = poolers.load(through, "-c", "2", "-R", "5", "-C");
          var prepared =
              poolers.load(
                  through, "-R", "10", "-M", version.equals("1.18") ? "extended" : "prepared")) {
        for (var round = 0; round < 3; round++) {
          assertThat(pooled.switchOver(pooled.ready()).status()).isEqualTo(200);
        }
        assertThat(Stream.of(idle, logins, prepared).flatMap(it -> it.finish().errors().stream()))
            .isEmpty();
        assertThat(failures).isEmpty();
      }
      assertThat(log.lostOn(pooled.ready().target()).keys()).isEmpty();
      loseHostWithFullPool(pooled);
    }
  }

  /** Without the eviction, the pool stays full of connections to the dead host for minutes. */
  private static void loseHostWithFullPool(PooledCluster pooled) throws SQLException {
    var cluster = pooled.cluster();
    var dead = cluster.leader();
    var through = cluster.others(dead).getFirst();
    try (var _ = pooled.poolers().load(through, "-c", "16")) {
      Injector.of(cluster).inject(FaultKind.POWER_LOSS, dead);
      var successor = cluster.awaitPrimary(cluster.others(dead), TestCluster.TIMEOUT);
      cluster.await(
          "the end of the connections to the dead host",
          SHORT,
          () ->
              !pooled
                  .poolers()
                  .console(through, "SHOW SERVERS")
                  .contains(dead.place().host() + "|5432"));
      cluster.await(
          "the end of the pause by KILL",
          SHORT,
          () -> !Files.exists(through.stateDir().resolve("control/pgbouncer-hold")));
      try (var link = pooled.poolers().target(through).connect()) {
        assertThat(link.ask("SELECT host(inet_server_addr())")).isEqualTo(successor.place().host());
      }
    }
  }
}
