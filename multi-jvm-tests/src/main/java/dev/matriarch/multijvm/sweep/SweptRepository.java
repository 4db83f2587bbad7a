package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.archive.Backup;
import dev.matriarch.multijvm.archive.PgBackRestRepository;
import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;

/** The pgBackRest repository of a cluster whose agents manage the backups. */
public record SweptRepository(TestCluster cluster, Path directory, Path program) {
  /**
   * Configures the members, which must not have started.
   *
   * @param version of pgBackRest, for {@code deploy/lib/pgbackrest.sh}
   */
  public static SweptRepository of(TestCluster cluster, String version) {
    var directory = cluster.directory("repository");
    var repository = new SweptRepository(cluster, directory, Unpacked.path("pgbackrest", version));
    var included = cluster.directory("conf.d");
    UncheckedFiles.write(
        included.resolve("own.conf"),
        "[global]\nrepo1-bundle=y\ncompress-type=lz4\nlog-level-file=off\n");
    var path = repository.writeWrapper().getParent() + ":" + System.getenv("PATH");
    for (var node : cluster.nodes()) {
      node.setEnvironment("PATH", path);
      node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
      node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", included.toString());
      node.setEnvironment("PGBACKREST_LOCK_PATH", repository.locks(node).toString());
      node.edit(
          "  dcs:\n", "  dcs:\n    backup: {stanza: main, repository: %s}\n".formatted(directory));
    }
    return repository;
  }

  /**
   * Writes a script that runs the real pgBackRest. A limit of 8 kB on the size of a file makes the
   * repository full exactly for segments, which a shortage of space cannot: the remains of a failed
   * segment would take the room of the history file.
   */
  private Path writeWrapper() {
    var wrapper = cluster.directory("bin").resolve("pgbackrest");
    UncheckedFiles.write(
        wrapper,
        """
        #!/bin/sh
        case " $* " in
          *" archive-push "*)
            if [ -e %1$s ]; then
              trap '' XFSZ
              ulimit -f 16
            elif [ -e %2$s ]; then
              exec strace -D -f -qq -o /dev/null -e trace=fsync -e inject=fsync:delay_enter=2000000 %3$s "$@"
            fi
        esac
        exec %3$s "$@"
        """
            .formatted(flag(RepositoryFault.FULL), flag(RepositoryFault.SLOW), program));
    OsProcess.require(List.of("chmod", "755", wrapper.toString()));
    return wrapper;
  }

  private Path flag(RepositoryFault fault) {
    return cluster.folder().resolve("repository-is-" + fault.option());
  }

  private Path locks(JvmNode node) {
    return cluster.directory("locks-" + node.name());
  }

  public void awaitFirstBackup() {
    Await.until(
        "the first backup",
        Bounds.RECOVERY,
        () -> Files.exists(directory.resolve("backup/main/latest")));
  }

  Backup takeBackup(JvmNode primary) {
    return new PgBackRestRepository(cluster, program, directory)
        .takeBackup(primary, locks(primary));
  }

  void begin(RepositoryFault fault) {
    switch (fault) {
      // Opening a named pipe blocks.
      case HANGING ->
          onInfoFiles("ln $file $file.kept; mkfifo -m 666 $file.pipe; ln -f $file.pipe $file");
      case FAILING -> OsProcess.require(List.of("chmod", "0", directory.toString()));
      case FULL, SLOW -> UncheckedFiles.write(flag(fault), "");
    }
  }

  void end(RepositoryFault fault) {
    switch (fault) {
      // Blocked readers get an empty file, and read its copy.
      case HANGING -> onInfoFiles("mv $file.kept $file; : <>$file.pipe; rm $file.pipe");
      case FAILING -> OsProcess.require(List.of("chmod", "755", directory.toString()));
      case FULL -> UncheckedFiles.delete(flag(fault));
      case SLOW -> {
        UncheckedFiles.delete(flag(fault));
        cluster.nodes().forEach(this::endTracers);
      }
    }
  }

  /** The transfers that have begun then continue at full speed. */
  private void endTracers(JvmNode node) {
    OsProcess.signal(
        "KILL",
        LongStream.of(cluster.processes(node))
            .filter(it -> OsProcess.title(it).startsWith("strace -D "))
            .toArray());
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
