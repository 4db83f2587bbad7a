package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader is lost while the {@code restore_command} of both standbys fails. */
@Tag("failover")
class BrokenArchiveTest {
  private static final TestCluster CLUSTER =
      TestCluster.inQuorumMode(
          "broken-archive",
          3,
          "postgresql.parameters.restore_command",
          "test -e ../fatal && kill -9 $$; test -e ../unreachable && exit 255; exit 1");

  @BeforeEach
  void startWhatIsDown() {
    CLUSTER.startAll();
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  /** 255 is the status of ssh without its host. */
  @Test
  void theOtherStandbyFollowsTheNewLeaderWithoutARestart() throws IOException {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();
      var others = CLUSTER.others(old);
      var servers = others.stream().map(JvmNode::guarded).toList();

      failOverWith("unreachable", old);

      CLUSTER.awaitQuorum(CLUSTER.awaitHealthy(others), 1);
      trial.awaitRow();
      assertThat(others.stream().map(JvmNode::guarded).toList()).isEqualTo(servers);
      repair("unreachable", old);
      trial.verify();
    }
  }

  /** No trap helps against this signal. The standby reconnects each time, and confirms nothing. */
  @Test
  void aStandbyInACrashLoopLeavesTheSynchronousSet() throws IOException {
    try (var trial = Trial.on(CLUSTER)) {
      var old = CLUSTER.leader();

      failOverWith("fatal", old);

      var next = CLUSTER.awaitPrimary(CLUSTER.others(old), TestCluster.TIMEOUT);
      trial.awaitRow();
      CLUSTER.await(
          "no synchronous standby",
          TestCluster.TIMEOUT,
          () -> CLUSTER.withRole(next, "quorum_standby").isEmpty());
      repair("fatal", old);
      trial.verify();
      CLUSTER.awaitQuorum(next, 2);
    }
  }

  private static void failOverWith(String fault, JvmNode leader) throws IOException {
    CLUSTER.awaitQuorum(leader, 2);
    for (var node : CLUSTER.others(leader)) {
      Files.createFile(flag(node, fault));
    }
    leader.crash();
  }

  private static void repair(String fault, JvmNode crashed) throws IOException {
    for (var node : CLUSTER.others(crashed)) {
      Files.delete(flag(node, fault));
    }
    crashed.start();
  }

  private static Path flag(JvmNode node, String fault) {
    return node.dataDir().resolveSibling(fault);
  }
}
