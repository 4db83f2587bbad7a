package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code archive_command} of {@code backup.repository}, with the real pgBackRest. */
@Tag("archive")
class FullDiskArchivingTest {
  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aFullWalDiskIsArchivedAndAFullRepositoryIsTriedOnce(String version) {
    ChildJvm.run(TestPrograms.forPgBackRest(version), getClass(), Map.of(), List.of(version));
  }

  /** In a JVM of its own, whose PostgreSQL this version of pgBackRest supports. */
  static void main(String[] arguments) throws Exception {
    var version = arguments[0];
    try (var server = TestInstance.create();
        var wal = TestMount.at(server.root.resolve("wal"), 40);
        var repository = TestMount.at(server.root.resolve("repository"), 8)) {
      var segment = server.control().walFile(server.control().checkpoint().lsn().bytes());
      var prepare =
          "cp -r pg_wal/. %1$s && rm -r pg_wal && ln -s %1$s pg_wal".formatted(wal.path())
              + " && touch pg_wal/archive_status/%s.ready".formatted(segment)
              + " && pgbackrest --stanza=main --no-online stanza-create";
      assertThat(run(server, version, prepare).code()).isZero();
      var command = archiveCommand().replace("%p", "pg_wal/" + segment);

      fill(repository.path());
      var refused = run(server, version, command);
      assertThat(refused.code()).as(refused.toString()).isEqualTo(104);
      assertThat(refused.stdout()).containsOnlyOnce("ERROR: ");

      fill(wal.path());
      assertThat(run(server, version, command).code()).isEqualTo(104);

      Files.delete(repository.path().resolve("ballast"));
      var archived = run(server, version, command);
      assertThat(archived.code()).as(archived.toString()).isZero();
      assertThat(repository.path()).isDirectoryRecursivelyContaining("glob:**/" + segment + "*.gz");
    }
  }

  private static String archiveCommand() {
    var settings =
        Map.<String, Object>of("backup", Map.of("stanza", "main", "repository", "/repository"));
    return Objects.requireNonNull(
        DynamicSettingsReader.read(settings).settings().parameters().get("archive_command"));
  }

  private static void fill(Path disk) throws IOException {
    Files.write(disk.resolve("ballast"), new byte[(int) Files.getFileStore(disk).getUsableSpace()]);
  }

  private static PgCommand.Result.Exited run(TestInstance server, String version, String line) {
    var argv =
        List.of(
            "env",
            "--chdir=" + server.dataDir,
            "PATH=" + TestPrograms.unpacked("pgbackrest", version).getParent() + ":/usr/bin:/bin",
            "PGBACKREST_PG1_PATH=" + server.dataDir,
            "PGBACKREST_REPO1_PATH=" + server.root.resolve("repository"),
            "PGBACKREST_LOCK_PATH=" + server.root.resolve("repository/lock"),
            "PGBACKREST_LOG_LEVEL_FILE=off",
            "sh",
            "-c",
            "{ %s; } 2>&1".formatted(line));
    return (PgCommand.Result.Exited)
        PgCommand.of(server.user.switchTo(), argv).run(TestHost.PATIENCE);
  }
}
