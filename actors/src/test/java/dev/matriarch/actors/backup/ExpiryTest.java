package dev.matriarch.actors.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.ChildJvm;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.status.BackupReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The agent's backups of a server with a damaged page, which pgBackRest counts as successful. */
@Tag("restore")
class ExpiryTest {
  @TempDir private Path folder;

  /** pgBackRest and its configuration are found through the environment. */
  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void damagedBackupsExpireNoGoodOne(String version) throws IOException {
    var program = TestPrograms.unpacked("pgbackrest", version);
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    var environment =
        Map.of(
            "PATH",
            program.getParent() + ":" + System.getenv("PATH"),
            "PGBACKREST_CONFIG",
            folder + "/conf");
    assertThat(ChildJvm.run(Scenario.class, environment, List.of(folder.toString())))
        .endsWith("passed");
  }

  record Scenario(Path folder, TestHost host, PgBackRest pgBackRest) {
    static void main(String[] arguments) throws Exception {
      var folder = Path.of(arguments[0]);
      var parameters =
          ", archive_mode: 'on', archive_command: 'pgbackrest --stanza=main archive-push %p'";
      try (var host =
          new TestHost("a", Files.createDirectory(folder.resolve("a")), parameters, "")) {
        var scenario =
            new Scenario(
                folder, host, new PgBackRest(host.postgres, "main", Map.of("PGHOST", "127.0.0.1")));
        scenario.start();
        scenario.run();
      }
      System.out.println("passed");
    }

    private void start() throws Exception {
      Files.writeString(
          folder.resolve("conf"),
          """
          [main]
          pg1-path=%2$s
          pg1-port=%3$d
          [global]
          repo1-path=%1$s/repo
          repo1-bundle=y
          repo1-retention-full=2
          repo1-retention-archive=2
          lock-path=%1$s/lock
          log-level-file=off
          compress-type=lz4
          start-fast=y
          """
              .formatted(folder, host.dataDir(), host.endpoint().port()));
      StepFailure.unless(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      pgBackRest.write("stanza-create", List.of(), _ -> {});
    }

    private void run() throws Exception {
      var first = good("full");
      host.execute("CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT 1");
      host.execute("CHECKPOINT");
      var file = host.query("SELECT pg_relation_filepath('t')");
      var bytes = Files.readAllBytes(host.dataDir().resolve(file));
      bytes[4000]++;
      Files.write(host.dataDir().resolve(file), bytes);

      var failures = List.of(backUp("full"), backUp("full"), backUp("diff"));

      assertThat(labels()).hasSize(3).startsWith(first);
      assertThat(watch().check().hole()).isEmpty();
      assertThat(failures).allSatisfy(it -> assertThat(it.text()).contains("checksum", file));

      host.execute("DROP TABLE t");
      var second = good("full");
      assertThat(labels()).containsExactly(first, second);
      var third = good("full");
      assertThat(labels()).containsExactly(second, third);

      Files.writeString(folder.resolve("conf"), "expire-auto=n\n", StandardOpenOption.APPEND);
      var fourth = good("full");
      assertThat(labels()).containsExactly(second, third, fourth);
    }

    private List<String> labels() throws IOException {
      return pgBackRest.info().labels();
    }

    private String good(String type) throws Exception {
      var result = backUp(type);
      assertThat(result.text()).matches("[\\d-]+F");
      return result.text();
    }

    private BackupReport.Result backUp(String type) throws Exception {
      var job =
          new BackupJob(new BackupRequest(Optional.of(type), false), false, pgBackRest, watch());
      job.start();
      TestHost.eventually("the backup ends", () -> !job.isRunning());
      return job.report().result().orElseThrow();
    }

    private RepositoryWatch watch() throws Exception {
      var data = pgBackRest.info().databases().getFirst();
      var watch =
          new RepositoryWatch(
              pgBackRest,
              new RepositoryWatch.Subject(
                  "main",
                  Optional.empty(),
                  data.systemIdentifier(),
                  Optional.empty(),
                  Integer.parseInt(data.major()),
                  1));
      watch.advance(Lsn.parse(host.query("SELECT pg_current_wal_flush_lsn()")));
      return watch;
    }
  }
}
