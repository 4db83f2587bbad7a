package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The oldest and the newest pgBackRest. The oldest knows no PostgreSQL after 15. */
@Tag("interop")
class S3RepositoryTest {
  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aClusterIsBackedUpUpgradedAndRestoredTwice(String version) throws IOException {
    PostgresPrograms.of(15);
    try (var cluster =
            TestCluster.onLoopback(
                "s3-" + version, 1, Repository.archiving(TestCluster.quorumMode()));
        var s3 = S3Server.start(cluster.directory("s3"), cluster.logs().resolve("s3.log"))) {
      var repository = Repository.configure(cluster, version, s3.repository());
      var node = cluster.node(1);
      node.setPrograms(PostgresPrograms.of(13));
      node.start();
      repository.createStanza(cluster.awaitHealthy());
      node.execute("CREATE TABLE t (n int)");
      node.operate("backup");

      try (var browser =
          Browser.start(Files.createDirectory(cluster.folder().resolve("browser")))) {
        browser.open("http://%s/ui".formatted(node.place().rest()));
        try (var _ =
            node.terminal("upgrade", "--to", "15", "--keep", "none", "--force")
                .start(cluster.logs().resolve("terminal.log"))) {
          browser.awaitText("#wellbeing", "node1 is running `matriarch upgrade`");
        }
      }
      assertThat(node.operate("upgrade")).contains("Success");

      for (var rows = 1; rows <= 2; rows++) {
        repository.awaitBackup(node);
        node.execute("INSERT INTO t VALUES (1)");
        var time = node.query("SELECT clock_timestamp()::text").getFirst();
        node.execute("DROP TABLE t");

        assertThat(node.operate("restore", "--to", time, "--replace-data", "--force"))
            .contains("Success");
        assertThat(cluster.awaitHealthy().query("TABLE t")).hasSize(rows);
      }
      repository.awaitBackup(node);
      assertThat(node.rest().metric("matriarch_archive_hole")).contains(0.0);
    }
  }
}
