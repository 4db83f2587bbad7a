package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The pgBackRest repository of a cluster whose agents manage the backups. */
public record SweptRepository(TestCluster cluster, Path directory) {
  /** Configures the members, which must not have started. */
  public static SweptRepository of(TestCluster cluster) {
    var directory = cluster.directory("repository");
    var included = cluster.directory("conf.d");
    UncheckedFiles.write(
        included.resolve("own.conf"),
        "[global]\nrepo1-bundle=y\ncompress-type=lz4\nlog-level-file=off\n");
    var path = Unpacked.path("pgbackrest", "newest").getParent() + ":" + System.getenv("PATH");
    for (var node : cluster.nodes()) {
      node.setEnvironment("PATH", path);
      node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
      node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", included.toString());
      node.setEnvironment(
          "PGBACKREST_LOCK_PATH", cluster.directory("locks-" + node.name()).toString());
      node.edit(
          "  dcs:\n", "  dcs:\n    backup: {stanza: main, repository: %s}\n".formatted(directory));
    }
    return new SweptRepository(cluster, directory);
  }

  public void awaitFirstBackup() {
    Await.until(
        "the first backup",
        Bounds.RECOVERY,
        () -> Files.exists(directory.resolve("backup/main/latest")));
  }

  /** Opening a named pipe blocks, as on a dead file server. */
  void hang() {
    onInfoFiles("ln $file $file.kept; mkfifo -m 666 $file.pipe; ln -f $file.pipe $file");
  }

  /**
   * Lets the archiver work off its backlog. Blocked readers get an empty file, and read its copy.
   */
  void resume() {
    onInfoFiles("mv $file.kept $file; : <>$file.pipe; rm $file.pipe");
    var leader = cluster.leader();
    Await.until(
        "the archiver",
        Bounds.RECOVERY,
        () ->
            leader
                .query("SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
                .isEmpty());
  }

  private void onInfoFiles(String commands) {
    new Launch(
            List.of(
                "sh",
                "-ec",
                "for file in archive/main/archive.info backup/main/backup.info; do %s; done"
                    .formatted(commands)))
        .from(directory)
        .require();
  }

  /** Makes the primary remove its present WAL, as if the slot of the dead member had expired. */
  static void outrun(JvmNode primary, JvmNode dead) {
    primary.execute("ALTER SYSTEM SET wal_keep_size = 0");
    primary.execute("SELECT pg_reload_conf()");
    var last = primary.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
    Await.until(
        "the removal of " + last,
        Bounds.RECOVERY,
        () -> {
          primary.execute(
              "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots WHERE NOT active AND restart_lsn IS NOT NULL AND slot_name = '%s'"
                  .formatted(dead.name()));
          primary.execute(
              "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = '%s'"
                  .formatted(dead.name()));
          primary.execute("CHECKPOINT");
          return Files.notExists(primary.dataDir().resolve("pg_wal").resolve(last));
        });
    primary.execute("ALTER SYSTEM RESET wal_keep_size");
    primary.execute("SELECT pg_reload_conf()");
  }
}
