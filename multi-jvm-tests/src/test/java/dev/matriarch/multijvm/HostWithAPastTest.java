package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host with another member's files, and with a newer PostgreSQL than the cluster's. */
@Tag("upgrade")
class HostWithAPastTest {
  @Test
  void eachObstacleIsNamedAndTheCloneUsesTheClustersVersion() throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    var old = PostgresPrograms.of(13);
    var newer = PostgresPrograms.usual().version().substring(0, 2);
    assumeTrue(!newer.equals("13") && !old.folder().startsWith("/usr"), "13 must not be installed");
    try (var cluster = TestCluster.initialized("host-with-a-past", Network.Family.IPV4)) {
      var late = cluster.node(3);
      var early = cluster.others(late);
      early.forEach(it -> it.setPrograms(old));
      early.forEach(it -> it.start());
      var leader = cluster.awaitHealthy(early);
      late.edit(it -> it.replaceFirst("(?m)^  bin_dir: .*\n", ""));

      var folders = Initialized.directory(cluster);
      var etc = "--to=" + late.folder().resolve("etc");
      assertThatThrownBy(
              late.launch(List.of("install", "--force", etc, folders + "/node2"))::require)
          .hasMessageContaining("this host has the address of node3");
      // Without --force or an answer, the command cannot change the host of the test.
      assertThatThrownBy(late.launch(List.of("install", folders + "/node3"))::require)
          .hasMessageContainingAll("needs PostgreSQL 13", "Nothing was changed");

      var voter = Files.createDirectories(late.stateDir()).resolve("voter.json");
      Files.copy(leader.stateDir().resolve("voter.json"), voter);
      late.start();
      cluster.await(
          "the reason for the missing vote",
          TIMEOUT,
          () -> leader.operate("list").contains("belongs to another member"));
      late.stop(TIMEOUT);
      Files.delete(voter);

      late.start();
      cluster.await(
          "the missing version to be reported",
          TIMEOUT,
          () -> leader.operate("list").contains("postgresql-13"));
      assertThatThrownBy(() -> late.operate("doctor"))
          .hasMessageContaining("the agent cannot run PostgreSQL");
      assertThatThrownBy(() -> leader.operate("upgrade", "--to", newer, "--check"))
          .hasMessageContaining("node3: it was not checked, because it has no complete data")
          .hasMessageNotContaining("NoSuchFileException");

      late.stop(TIMEOUT);
      late.setEnvironment("PATH", System.getenv("PATH") + ":" + old.folder());
      late.start();
      cluster.awaitHealthy();
      assertThat(late.dataDir().resolve("PG_VERSION")).hasContent("13");
    }
  }
}
