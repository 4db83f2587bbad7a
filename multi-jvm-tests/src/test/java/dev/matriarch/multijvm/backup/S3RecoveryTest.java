package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two members recover from a bucket, across a switchover that followed the last backup. */
@Tag("interop")
class S3RecoveryTest {
  @Test
  void theRecoveredClusterHasAllArchivedRowsAndSwitchesOver() throws IOException {
    try (var cluster = TestCluster.inQuorumMode("s3-recovery", 2);
        var s3 = S3Server.start(cluster.directory("s3"), cluster.logs().resolve("s3.log"))) {
      var endpoint = "127.0.0.1:" + s3.port();
      var included = cluster.directory("conf.d");
      Files.writeString(
          included.resolve("own.conf"),
          """
          [global]
          repo1-storage-verify-tls=n
          repo1-s3-key=trial
          repo1-s3-key-secret=trial-secret
          repo1-bundle=y
          log-level-file=off
          """);
      var program = Unpacked.path("pgbackrest", "newest");
      var environment =
          Map.of(
              "PATH",
              program.getParent() + ":" + System.getenv("PATH"),
              "PGBACKREST_CONFIG_INCLUDE_PATH",
              included.toString());
      for (var node : cluster.nodes()) {
        environment.forEach(node::setEnvironment);
        node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
        node.setEnvironment("PGBACKREST_LOCK_PATH", node.folder() + "/lock");
        node.edit(
            "  dcs:\n",
            "  dcs:\n    backup: {stanza: main, repository: 's3://backups/a', s3_endpoint: '%s'}\n"
                .formatted(endpoint));
      }
      cluster.startAll();
      new Repository(cluster, program).awaitBackup(cluster.awaitHealthy());

      var leader = switchOver(cluster);
      leader.execute("CREATE TABLE t AS SELECT 1");
      var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())");
      cluster.await(
          "the archiver",
          TestCluster.TIMEOUT,
          () ->
              leader
                  .query("SELECT coalesce(last_archived_wal, '') FROM pg_stat_archiver")
                  .equals(segment));
      cluster.nodes().forEach(JvmNode::crash);

      var keys = Files.writeString(cluster.folder().resolve("keys"), "trial:wrong");
      var folders = cluster.folder().resolve("init");
      var init =
          new Launch(
                  List.of(
                      Distribution.program().toString(),
                      "init",
                      "trial",
                      "10.0.0.1",
                      "10.0.0.2",
                      "--from-backup",
                      "--stanza=main",
                      "--original-is-gone",
                      "--backup=s3://backups/a",
                      "--s3-endpoint=" + endpoint,
                      "--s3-key-file=" + keys,
                      "--dir=" + folders))
              .with(environment);
      assertThatThrownBy(init::require).hasMessageContaining("403");
      Files.writeString(keys, "\uFEFFtrial:trial-secret\r\n");
      assertThat(init.require()).contains("will replace trial", "timeline 2");

      for (var node : cluster.nodes()) {
        FromBackupTest.useBootstrapSection(folders, node);
        UncheckedFiles.delete(node.dataDir());
        UncheckedFiles.delete(node.stateDir());
      }
      cluster.startAll();
      var next = switchOver(cluster);
      assertThat(next.query("TABLE t")).containsExactly("1");
      assertThat(next.operate("backup")).contains("Success");
      assertThat(next.operate("list")).contains("Recovered from backup");
    }
  }

  private static JvmNode switchOver(TestCluster cluster) {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 1);
    leader.operate("switchover", "--force");
    return cluster.awaitHealthy();
  }
}
