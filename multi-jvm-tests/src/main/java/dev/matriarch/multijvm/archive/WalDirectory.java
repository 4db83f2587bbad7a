package dev.matriarch.multijvm.archive;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.util.Map;

/** A directory into which a user's own {@code archive_command} copies the WAL files. */
public record WalDirectory(TestCluster cluster, Path directory) {
  /** The output of {@code pg_basebackup}, without WAL. */
  record BaseBackup(TestCluster cluster, Path files, Path archive) implements Backup {
    @Override
    public void restore(Path dataDir) {
      cluster.asPostgres("cp", "-a", files.toString(), dataDir.toString()).require();
      UncheckedFiles.write(dataDir.resolve("recovery.signal"), "");
      UncheckedFiles.append(
          dataDir.resolve("postgresql.auto.conf"),
          "restore_command = 'cp %s/%%f %%p'\n".formatted(archive));
    }

    @Override
    public String toString() {
      return "a base backup";
    }
  }

  /** Takes a backup, which replaces the previous one. */
  public Backup takeBackup(JvmNode primary) {
    var files = cluster.directory("base-backup").resolve("data");
    UncheckedFiles.delete(files);
    cluster
        .asPostgres(
            "timeout",
            Long.toString(TestCluster.TIMEOUT.toSeconds()),
            PostgresPrograms.usual().path("pg_basebackup"),
            "--host=" + primary.place().host(),
            "--port=" + primary.place().postgresPort(),
            "--username=replicator",
            "--pgdata=" + files,
            "--wal-method=none",
            "--checkpoint=fast",
            "--no-manifest",
            "--no-sync")
        .with(Map.of("PGPASSWORD", NodeFile.REPLICATION_PASSWORD))
        .inside(primary.place().namespace())
        .require();
    return new BaseBackup(cluster, files, directory);
  }
}
