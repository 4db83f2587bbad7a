package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A cluster's lifecycle on each PostgreSQL version. The other tests use only one version. */
@Tag("upgrade")
class VersionsTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);

  @ParameterizedTest(name = "PostgreSQL {0}")
  @MethodSource("otherVersions")
  void aClusterBootstrapsFailsOverTakesItsOldLeaderBackAndSwitchesOver(int version) {
    var programs = PostgresPrograms.of(version);
    try (var cluster = TestCluster.inQuorumMode("postgresql-" + version, 3)) {
      cluster.nodes().forEach(it -> it.setPrograms(programs));
      cluster.startAll();
      cluster.awaitQuorum(cluster.awaitHealthy(), 2);
      try (var trial = Trial.on(cluster)) {
        var first = cluster.leader();
        assertThat(first.query("SHOW server_version")).allMatch(it -> it.startsWith("" + version));
        assertThat(first.query("SHOW matriarch.commit_guard")).containsExactly("on");

        var mark = first.logMark();
        crashWithWalOfItsOwn(first);
        var second = cluster.awaitPrimary(cluster.others(first), Duration.ofSeconds(30));
        first.start();
        cluster.awaitQuorum(cluster.awaitHealthy(), 2);
        assertThat(first.logSince(mark)).anyMatch(it -> it.contains("pg_rewind completed"));
        assertThat(first.query("SELECT to_regclass('left_behind')")).containsOnlyNulls();

        var answer =
            second
                .rest()
                .post(
                    "/switchover",
                    "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(second, first),
                    ANSWER);
        assertThat(answer.body()).isEqualTo("Successfully switched over to \"%s\"", first);
        cluster.awaitQuorum(cluster.awaitHealthy(), 2);

        var killed = System.nanoTime();
        first.killPostmaster();
        cluster.await(
            "a row after the crash of PostgreSQL",
            Duration.ofSeconds(20),
            () -> trial.writes().firstSince(cluster.nodes(), killed).isPresent());
        trial.verify();
      }
    }
  }

  /** All other tests run on the usual version. */
  static IntStream otherVersions() {
    var usual = PostgresPrograms.usual().version();
    return IntStream.rangeClosed(ServerTraits.OLDEST, ServerTraits.NEWEST)
        .filter(it -> !usual.startsWith(it + "."));
  }

  /** Freezes the leader's WAL senders, commits locally, and crashes the leader. */
  private static void crashWithWalOfItsOwn(JvmNode leader) {
    OsProcess.signal(
        "STOP",
        leader.query("SELECT pid FROM pg_stat_replication").stream()
            .mapToLong(Long::parseLong)
            .toArray());
    leader.execute("SET synchronous_commit = local; CREATE TABLE left_behind AS SELECT 1 AS n");
    leader.crash();
  }
}
