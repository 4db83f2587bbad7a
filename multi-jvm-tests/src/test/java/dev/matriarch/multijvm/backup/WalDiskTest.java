package dev.matriarch.multijvm.backup;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members whose WAL is on a file system of its own, which has a {@code lost+found}. */
@Tag("restore")
class WalDiskTest extends WithPgBackRest {
  @Test
  void aRestoreAnUpgradeAndItsRevertKeepTheLayout() throws IOException {
    configure("wal-disk-upgrade", 3);
    PostgresPrograms.of(15);
    cluster.nodes().forEach(it -> it.setPrograms(PostgresPrograms.of(13)));
    var leader = start();
    leader.operate("backup");

    leader.operate("upgrade", "--to", "15", "--force");
    assertLayout();
    leader.operate("upgrade", "--revert", "--force");
    assertLayout();

    cluster.leader().operate("backup");
    cluster.leader().operate("restore", "--to", "latest", "--replace-data", "--force");
    assertLayout();
    cluster.leader().operate("restore", "--finish", "--force");
    assertLayout();
  }

  @Test
  void aRewindAndAReinitKeepTheLayoutAndTheManualChangesIt() throws IOException {
    configure("wal-disk-rewind", 3);
    var former = start();
    former.operate("backup");
    cluster.awaitQuorum(former, 2);
    var senders = former.query("SELECT pid FROM pg_stat_replication");
    OsProcess.signal("STOP", senders.stream().mapToLong(Long::parseLong).toArray());
    former.execute("SET synchronous_commit = local; CREATE TABLE diverged ()");
    former.crash();
    var leader = cluster.awaitPrimary(cluster.others(former), TIMEOUT);
    former.start();
    assertLayout();
    assertThat(former.log()).anyMatch(it -> it.contains("running pg_rewind"));

    leader.operate("reinit", former.name(), "--wait", "--force");
    assertLayout();
    leader.operate("reinit", former.name(), "--delta", "--wait", "--force");
    assertLayout();

    former.stop(TIMEOUT);
    UncheckedFiles.delete(wal(former));
    former.start();
    await("the report", () -> leader.operate("list").contains("pg_wal is missing"));
    leader.operate("reinit", former.name(), "--delta", "--wait", "--force");
    assertLayout();

    var id = Files.readString(former.dataDir().resolve("matriarch.incarnation"));
    var second = mount(former.folder().resolve("second"));
    var data = former.folder().resolve("third/matriarch");
    followManual(former, "Moving the WAL", second);
    assertThat(wal(former)).isEmptyDirectory();
    followManual(former, "Moving the data directory", second);
    assertThat(former.dataDir()).doesNotExist();
    assertThat(former.query("SHOW data_directory")).containsExactly(data.toString());
    assertThat(data.resolve("pg_wal").toRealPath()).isEqualTo(second.resolve("pg_wal"));
    assertThat(data.resolve("matriarch.incarnation")).hasContent(id);
    assertThat(former.terminal("doctor").run()).doesNotContain("not in postgresql.wal_dir");

    var used = second.toFile().getTotalSpace() - second.toFile().getFreeSpace();
    OsProcess.require(List.of("mount", "-o", "remount,size=" + (used + used / 20), "" + second));
    await("the warning", () -> leader.operate("list").contains("free on its wal volume"));
  }

  private JvmNode start() throws IOException {
    assumeTrue(Network.isPossible(), "mounts need root");
    for (var node : cluster.nodes()) {
      OsProcess.require(List.of("chown", "postgres", "" + mount(node.folder().resolve("disk"))));
      node.edit("\npostgresql:\n", "\npostgresql:\n  wal_dir: %s\n".formatted(wal(node)));
    }
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    createStanza(leader, leader.dataDir());
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    assertLayout();
    return leader;
  }

  private Path mount(Path disk) throws IOException {
    Files.createDirectory(disk);
    OsProcess.require(List.of("mount", "-t", "tmpfs", "-o", "size=2G,mode=755", "wal", "" + disk));
    cluster.whenItEnds(() -> {}, () -> OsProcess.require(List.of("umount", "--lazy", "" + disk)));
    OsProcess.require(List.of("mkdir", "-m", "700", disk + "/lost+found"));
    return disk;
  }

  private static Path wal(JvmNode node) {
    return node.folder().resolve("disk/pg_wal");
  }

  /** Each data directory, also one that is kept, has its own WAL on the WAL disk. */
  private void assertLayout() throws IOException {
    cluster.awaitHealthy();
    for (var node : cluster.nodes()) {
      await("the row on " + node, () -> node.tryQuery("SELECT n FROM t").isPresent());
      assertThat(Files.readSymbolicLink(node.dataDir().resolve("pg_wal"))).isEqualTo(wal(node));
      var used = new HashSet<>(List.of(wal(node)));
      for (var kept : UncheckedFiles.list(node.folder())) {
        if (kept.toString().endsWith(".replaced")) {
          var own = kept.resolve("pg_wal").toRealPath();
          assertThat(own)
              .hasParent(node.folder().resolve("disk"))
              .isDirectoryContaining("glob:**/0*");
          assertThat(used.add(own)).as("%s has its own WAL", kept).isTrue();
        }
      }
      assertThat(UncheckedFiles.list(node.folder().resolve("disk")))
          .filteredOn(it -> it.toString().endsWith(".replaced"))
          .isSubsetOf(used);
    }
  }

  /** Runs the commands under this heading, with the test's paths and without systemd. */
  private void followManual(JvmNode node, String heading, Path walDisk) throws IOException {
    var page = Files.readString(Path.of("../docs/operation/moving-data.md"));
    var block = page.substring(page.indexOf("## " + heading)).split("```", -1)[1].strip();
    assertThat(block).startsWith("systemctl stop matriarch").endsWith("systemctl start matriarch");
    var script =
        block
            .replaceAll("(?m)^systemctl .*", "")
            .replace(" /wal", " " + walDisk)
            .replace(" /data", " " + node.folder().resolve("third"))
            .replace("/var/lib/postgresql/matriarch", node.dataDir().toString())
            .replace("/etc/matriarch/matriarch.yml", node.file().toString());
    node.stop(TIMEOUT);
    new Launch(List.of("bash", "-ec", script)).from(cluster.folder()).require();
    node.start();
    cluster.awaitHealthy();
  }
}
