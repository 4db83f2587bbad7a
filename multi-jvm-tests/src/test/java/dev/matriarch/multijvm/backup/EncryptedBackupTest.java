package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("restore")
class EncryptedBackupTest {
  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aRunningClusterMovesToAnEncryptedRepositoryAndCanRestoreFromBoth(String version) {
    try (var cluster = TestCluster.onLoopback("encrypted-" + version, 1, Duration.ofMinutes(1))) {
      var node = cluster.node(1);
      var old = cluster.directory("repository");
      var included = cluster.directory("conf.d");
      var repository = new Repository(cluster, Unpacked.path("pgbackrest", version));
      UncheckedFiles.write(
          included.resolve("own.conf"),
          "[global]\nrepo1-bundle=y\ncompress-type=lz4\nlog-level-file=off\nlock-path="
              + cluster.directory("locks"));
      node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
      node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", included.toString());
      node.setEnvironment("PATH", repository.program().getParent() + ":" + System.getenv("PATH"));
      node.setPrograms(PostgresPrograms.of(15));
      node.edit("  dcs:\n", "  dcs:\n    backup: {stanza: main, repository: %s}\n".formatted(old));
      node.start();
      cluster.awaitHealthy().execute("CREATE TABLE t AS SELECT 1");
      var postmaster = node.guarded();
      var encrypted = old.resolve("encrypted");

      assertThat(move(node, encrypted, true).body())
          .contains("no backup key is installed on node1");
      assertThat(doctor(node)).contains("backup --create-key", "install --backup-key-file");
      // pgBackRest fails while the new file is readable only by root.
      repository.awaitBackup(node);
      var key = included.resolve("backup-key.conf");
      node.operate("backup", "--create-key", key.toString());
      assertThat(key.toFile().setReadable(true, false)).isTrue();
      cluster.await(
          "the member to publish its key",
          TestCluster.TIMEOUT,
          () -> !doctor(node).contains("has no backup key"));
      assertThat(doctor(node)).contains("-s backup.encrypt=true -s backup.repository=" + encrypted);
      assertThat(move(node, old, true).body()).contains("a repository that is in use");
      var before = UncheckedFiles.read(old.resolve("backup/main/backup.info"));
      var early = timeOfInsert(repository, node);
      var segment = node.query("SELECT pg_walfile_name(pg_switch_wal())");
      cluster.await(
          "the archiver",
          TestCluster.TIMEOUT,
          () -> node.query("SELECT last_archived_wal FROM pg_stat_archiver").equals(segment));

      assertThat(move(node, encrypted, true).ok()).isTrue();
      node.execute("CREATE TABLE meanwhile (); SELECT pg_switch_wal()");
      node.operate("backup");
      assertThat(node.guarded()).isEqualTo(postmaster);
      assertThat(encrypted.resolve("backup/main/backup.info"))
          .content(StandardCharsets.ISO_8859_1)
          .startsWith("Salted__");
      assertThat(old.resolve("backup/main/backup.info")).hasContent(before);
      assertThat(node.operate("restore", "--to", timeOfInsert(repository, node)))
          .contains("has restored");
      node.operate("restore", "--abort", "--force");

      assertThat(move(node, old, false).ok()).isTrue();
      assertThat(node.operate("restore", "--to", early, "--replace-data", "--force"))
          .contains("Success");
      assertThat(cluster.awaitHealthy().query("TABLE t")).hasSize(1);
      assertThat(node.log() + node.rest().get("/config").body() + doctor(node))
          .doesNotContain(UncheckedFiles.read(key).strip().replaceFirst("(?s).*=", ""));
    }
  }

  /** A time after the last backup, and just before a new row. */
  private static String timeOfInsert(Repository repository, JvmNode node) {
    repository.awaitBackup(node);
    var time = node.query("SELECT clock_timestamp()::text").getFirst();
    node.execute("INSERT INTO t VALUES (2)");
    return time;
  }

  private static String doctor(JvmNode node) {
    return node.rest().post("/doctor", "{}", TestCluster.TIMEOUT).body();
  }

  private static Rest.Answer move(JvmNode node, Path repository, boolean encrypt) {
    return node.rest()
        .patch(
            "/config",
            "{\"backup\": {\"repository\": \"%s\", \"encrypt\": %s}}"
                .formatted(repository, encrypt),
            TestCluster.TIMEOUT);
  }
}
