package dev.matriarch.multijvm.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SlowFsync;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.trial.Trial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The disks of the agents' own files are slow or full. The timeouts are the defaults. */
@Tag("failover")
class VoterDiskTest {
  @Test
  void aSwitchoverAndAFailoverFinishWhileEveryFsyncIsSlow() throws Exception {
    try (var cluster = TestCluster.onLoopback("slow-fsync", 3, ClusterSettings.defaults())) {
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var first = cluster.leader();
        var second = cluster.others(first).getFirst();
        cluster.awaitQuorum(first, 2);
        try (var _ = new SlowFsync(cluster, Duration.ofMillis(550))) {
          assertThat(first.operate("switchover", "--candidate", second.name(), "--force"))
              .contains("Successfully switched over");
          assertThat(cluster.awaitHealthy()).isEqualTo(second);
          cluster.awaitQuorum(second, 2);
          assertThat(second.operate("list")).contains("for a write of its voter state file");
          assertThat(second.rest().get("/metrics").body())
              .containsPattern("matriarch_voter_save_seconds\\{.*} [1-9]");

          second.crash();
          awaitRow(cluster, trial, cluster.others(second));
        }
        second.start();
        trial.verify();
      }
    }
  }

  @Test
  void standbysWhoseDisksWereFullElectALeaderWithoutARestart() throws Exception {
    try (var cluster = TestCluster.onLoopback("full-voters", 3, ClusterSettings.defaults())) {
      var _ = SmallDisk.underAll(cluster);
      cluster.startAll();
      try (var trial = Trial.on(cluster)) {
        var leader = cluster.leader();
        var standbys = cluster.others(leader);
        var timeline = cluster.timeline();
        cluster.awaitQuorum(leader, 2);
        for (var standby : standbys) {
          // As if another process had been quicker to take the freed space.
          Files.deleteIfExists(standby.stateDir().resolve("voter.json.reserve"));
          assertThat(
                  OsProcess.run(
                      List.of(
                          "dd", "if=/dev/zero", "of=" + ballast(standby), "bs=1M", "count=100")))
              .contains("No space left");
        }
        cluster.await(
            "the warning",
            TestCluster.TIMEOUT,
            () -> leader.rest().get("/cluster").body().contains("on its cluster.data_dir volume"));
        try (var _ =
            leader
                .terminal("edit-config", "-s", "loop_wait=3", "--force")
                .start(cluster.logs().resolve("edit-config.txt"))) {
          cluster.await(
              "both standbys to fail to write their voter state",
              TestCluster.TIMEOUT,
              () ->
                  standbys.stream()
                      .allMatch(it -> it.logTail(1_000).contains("has stopped voting")));
        }
        standbys.forEach(it -> UncheckedFiles.delete(ballast(it)));
        assertThat(cluster.awaitHealthy()).isEqualTo(leader);
        cluster.awaitQuorum(leader, 2);
        assertThat(cluster.timeline()).isEqualTo(timeline);

        leader.crash();
        awaitRow(cluster, trial, standbys);
        leader.start();
        trial.verify();
      }
    }
  }

  private static Path ballast(JvmNode node) {
    return node.stateDir().resolve("ballast");
  }

  private static void awaitRow(TestCluster cluster, Trial trial, List<JvmNode> nodes) {
    var since = System.nanoTime();
    cluster.await(
        "a row written to one of " + nodes,
        TestCluster.TIMEOUT,
        () -> trial.writes().firstSince(nodes, since).isPresent());
  }
}
