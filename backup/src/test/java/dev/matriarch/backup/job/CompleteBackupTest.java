package dev.matriarch.backup.job;

import static dev.matriarch.backup.job.BackedUpServer.ALONE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.repository.BackupRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup and its restore have the server's own files, and all of them. */
@Tag("archive")
class CompleteBackupTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"2.33", "2.45", "newest"})
  void noAbortedBackupIsResumedAndNoDatabaseIsExcluded(String version) throws IOException {
    BackedUpServer.run(Scenario.class, folder, version);
  }

  static final class Scenario {
    private Scenario() {}

    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        server.host().execute("CREATE DATABASE logs");
        var oid = server.host().query("SELECT oid FROM pg_database WHERE datname = 'logs'");
        // A default for applications must not end a backup.
        server.host().execute("ALTER DATABASE postgres SET statement_timeout = 1");
        server.pgBackRest().write("stanza-create", List.of(), _ -> {});
        var backups = server.folder().resolve("repo/backup/main");
        var info = Files.readAllBytes(backups.resolve("backup.info"));
        var aborted = server.good("full", ALONE);
        // Undo the last steps of the backup. pgBackRest resumes from the manifest's copy.
        Files.delete(backups.resolve(aborted).resolve("backup.manifest"));
        Files.write(backups.resolve("backup.info"), info);
        Files.write(backups.resolve("backup.info.copy"), info);

        var label = server.good("full", ALONE);

        // A resumed backup keeps its label.
        assertThat(label).isNotEqualTo(aborted);

        // 2.33 only warns of the option, which it does not have.
        server.configure("db-exclude=logs");
        var target = server.newDirectory("restored");
        new BackupRestore(server.pgBackRest(), 1, label, _ -> {}).into(target, Map.of());

        var map = Path.of("base", oid, "pg_filenode.map");
        assertThat(target.resolve(map))
            .hasSameBinaryContentAs(server.host().dataDir().resolve(map));
      }
      System.out.println("passed");
    }
  }
}
