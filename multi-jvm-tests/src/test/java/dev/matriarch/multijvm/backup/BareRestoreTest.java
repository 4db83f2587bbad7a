package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's commands restore a backup on a host that has no file of Matriarch. */
@Tag("restore")
class BareRestoreTest {
  private static final Path MANUAL = Path.of("../docs/operation/disaster-recovery.md");

  @Test
  void pgBackRestAloneRestoresAServerThatAcceptsWrites() throws IOException {
    try (var cluster = TestCluster.inQuorumMode("bare-restore", 2)) {
      var repository = new Repository(cluster, Unpacked.path("pgbackrest", "newest"));
      var backups = cluster.directory("repository");
      var srv = cluster.directory("srv");
      var key = srv.resolve("backup-key.conf");
      UncheckedFiles.write(key, "[global]\nrepo1-cipher-pass=%s\n".formatted("7".repeat(64)));
      for (var node : cluster.nodes()) {
        node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
        node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", srv.toString());
        node.setEnvironment("PGBACKREST_LOCK_PATH", cluster.directory("locks-" + node).toString());
        node.setEnvironment("PATH", path(repository));
        node.edit(
            "  dcs:\n",
            "  dcs:\n    backup: {stanza: main, repository: %s, encrypt: true}\n"
                .formatted(backups));
      }
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 1);
      assertThat(leader.query("SHOW matriarch.commit_guard")).containsExactly("on");
      repository.awaitBackup(leader);
      leader.execute("CREATE TABLE t AS SELECT 1 AS n");
      leader.operate("backup");
      leader.execute("INSERT INTO t VALUES (2)");
      var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())");
      cluster.await(
          "the archiver",
          TestCluster.TIMEOUT,
          () -> leader.query("SELECT last_archived_wal FROM pg_stat_archiver").equals(segment));
      cluster.nodes().forEach(JvmNode::crash);

      try {
        var commands = documentedCommands().replace("=/backup ", "=" + backups + " ");
        withoutMatriarch(repository, commands.replace("/srv/", srv + "/")).require();
        cluster.await(
            "the end of recovery",
            TestCluster.TIMEOUT,
            () -> leader.tryQuery("SELECT pg_is_in_recovery()").equals(Optional.of("f")));
        assertThat(leader.query("SHOW data_directory")).containsExactly(srv + "/restored");
        assertThat(leader.query("SELECT current_setting('matriarch.commit_guard', true)"))
            .containsOnlyNulls();
        leader.execute("INSERT INTO t VALUES (3)");
        assertThat(leader.query("SELECT n FROM t ORDER BY n")).containsExactly("1", "2", "3");
      } finally {
        System.out.print(withoutMatriarch(repository, "cat " + srv + "/restored/start.log").run());
        withoutMatriarch(repository, "pg_ctl stop -m immediate -D " + srv + "/restored").run();
      }
    }
  }

  private static String documentedCommands() {
    var section =
        UncheckedFiles.read(MANUAL).replaceFirst("(?s).*## Restoring without Matriarch", "");
    return section.replaceFirst("(?s).*?```sh\n(.*?)```.*", "$1");
  }

  /** Runs a command in a mount namespace that hides the installation and the members' files. */
  private static Launch withoutMatriarch(Repository repository, String command) throws IOException {
    var home = Distribution.program().resolve("../..").normalize();
    var hidden = new ArrayList<>(List.of(home.resolve("libexec/commit-guard").toRealPath(), home));
    repository.cluster().nodes().forEach(it -> hidden.add(it.folder()));
    var script = new StringBuilder();
    hidden.forEach(it -> script.append("mount -t tmpfs none '%s'\n".formatted(it)));
    script.append("exec setpriv --reuid=postgres --regid=postgres --init-groups sh -ec \"$0\"");
    return new Launch(List.of("unshare", "--mount", "sh", "-ec", script.toString(), command))
        .from(repository.cluster().folder())
        .with(Map.of("PATH", path(repository)));
  }

  private static String path(Repository repository) {
    return "%s:%s:%s"
        .formatted(
            repository.program().getParent(),
            PostgresPrograms.usual().folder(),
            System.getenv("PATH"));
  }
}
