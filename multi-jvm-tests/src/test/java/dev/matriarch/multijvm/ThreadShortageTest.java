package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("operations")
class ThreadShortageTest {
  private static final Duration LEASE = Duration.ofSeconds(20);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderThatCannotStartThreadsKeepsItsLease(boolean withEtcd) throws IOException {
    try (var cluster = TestCluster.onLoopback("threads-" + withEtcd, 1, LEASE)) {
      if (withEtcd) {
        var _ = cluster.useOwnEtcd();
      }
      runAsPostgres(cluster.nodes().getFirst());
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var server = leader.guarded();
      var pid = "--pid=" + leader.agentPid().orElseThrow();
      var limit = cluster.asPostgres("prlimit", pid, "--nproc", "--noheadings", "-oSOFT").require();

      cluster.asPostgres("prlimit", pid, "--nproc=1:").require();
      var expired = Instant.now().plus(LEASE).plusSeconds(2);
      assertThat(leader.rest().post("/restart-agent", "{}", TestCluster.TIMEOUT).body())
          .contains("could not run");
      cluster.await(
          "the end of the first lease", TestCluster.TIMEOUT, () -> Instant.now().isAfter(expired));
      cluster.awaitPrimary().execute("CREATE TABLE written ()");
      assertThat(leader.guarded()).isEqualTo(server);

      cluster.asPostgres("prlimit", pid, "--nproc=" + limit.strip() + ":").require();
      assertThat(leader.stop(TestCluster.TIMEOUT)).isZero();
      assertThat(leader.isPostgresRunning()).isFalse();
    }
  }

  /** The limit does not apply to root. */
  private static void runAsPostgres(JvmNode node) throws IOException {
    var script =
        Files.writeString(
            node.folder().resolve("as-postgres"),
            "#!/bin/sh\ncd /\nexec setpriv --reuid=postgres --regid=postgres --init-groups '%s' \"$@\"\n"
                .formatted(Distribution.program()));
    assertThat(script.toFile().setExecutable(true)).isTrue();
    node.onHost(
            List.of("chown", "-R", "postgres:", node.folder().toString(), node.file().toString()))
        .require();
    node.setProgram(script);
  }
}
