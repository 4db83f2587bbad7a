package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.backup.Repository;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An agent of the first release that had the procedures begins one, and the current agent finishes
 * it.
 */
@Tag("interop")
class OlderProceduresTest {
  private static final String RELEASE = "0.3.0";

  @Test
  void anUpgradeThatHasBegunToSwapTheDirectoriesIsFinished() throws IOException {
    var older = older();
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.inQuorumMode("older-upgrade", 1), UpgradedCluster.UPGRADABLE_17, "18")) {
      upgraded.cluster.node(1).setProgram(older);
      var node = upgraded.start();
      upgraded.beginWrites();

      try (var _ =
          node.terminal("upgrade", "--to", "18", "--keep", "none", "--force")
              .start(upgraded.cluster.logs().resolve("terminal.log"))) {
        upgraded.cluster.await(
            "the swap",
            TestCluster.TIMEOUT.multipliedBy(2),
            () -> !upgraded.beside(".*\\.replaced").isEmpty());
        node.killAgent();
      }
      assertThat(node.stateDir().resolve("control/upgrade"))
          .content()
          .containsPattern("SWITCHING|FINISHING");
      node.setProgram(Distribution.program());
      node.start();
      upgraded.awaitWhole();

      assertThat(node.operate("upgrade")).contains("Success");
      assertThat(node.operate("upgrade", "--finish", "--force")).contains("deleted 1 directory");
      upgraded.requireIntact(18);
    }
  }

  @Test
  void aRestoreThatWaitsForItsConfirmationIsFinished() throws IOException {
    var older = older();
    try (var cluster =
        TestCluster.onLoopback(
            "older-restore", 1, Repository.archiving(TestCluster.quorumMode()))) {
      var repository = Repository.inDirectory(cluster, "newest");
      var node = cluster.node(1);
      node.setProgram(older);
      node.start();
      repository.createStanza(cluster.awaitHealthy());
      node.operate("backup");
      node.execute("CREATE TABLE t AS SELECT 1 AS n");
      assertThat(node.operate("restore", "--to", "latest")).contains("--confirm");
      node.execute("DROP TABLE t");

      node.stop(TestCluster.TIMEOUT);
      node.setProgram(Distribution.program());
      node.start();
      cluster.awaitHealthy();

      assertThat(node.operate("restore", "--confirm", "--force")).contains("Success");
      assertThat(node.operate("restore", "--finish", "--force")).contains("deleted 1 directory");
      assertThat(node.query("TABLE t")).containsExactly("1");
    }
  }

  static Path older() throws IOException {
    return released(RELEASE);
  }

  static Path released(String version) throws IOException {
    var module = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    return new OlderBuild(
            module.resolve(".."), module.resolve("target/upgrade"), System.out::println)
        .program(version);
  }
}
