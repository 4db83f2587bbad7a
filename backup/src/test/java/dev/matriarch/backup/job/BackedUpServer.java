package dev.matriarch.backup.job;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A primary with a repository, whose backups the agent's job takes. */
record BackedUpServer(Path folder, TestHost host, PgBackRest pgBackRest) implements AutoCloseable {
  static final FormatRules ALONE = FormatRules.of(List.of());

  /** In a JVM of its own, because pgBackRest and its files are found through the environment. */
  static void run(Class<?> scenario, Path folder, String version) throws IOException {
    run(scenario, folder, version, TestPrograms.forPgBackRest(version));
  }

  static void run(Class<?> scenario, Path folder, String version, Path postgres)
      throws IOException {
    var program = TestPrograms.unpacked("pgbackrest", version);
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    var environment =
        Map.of(
            "PATH", program.getParent() + ":" + System.getenv("PATH"),
            "PGBACKREST_CONFIG", folder + "/conf",
            "PGBACKREST_CONFIG_INCLUDE_PATH", Files.createDirectory(folder.resolve("conf.d")) + "");
    assertThat(ChildJvm.run(scenario, environment, List.of(folder + "", postgres + "", version)))
        .endsWith("passed");
  }

  /** For the arguments of a scenario's main method. */
  static BackedUpServer start(String[] arguments) throws Exception {
    var folder = Path.of(arguments[0]);
    var host =
        new TestHost(
            "a",
            Files.createDirectory(folder.resolve("a")),
            ", archive_mode: 'on', archive_command: 'pgbackrest --stanza=main archive-push %p'",
            "",
            "",
            Path.of(arguments[1]));
    Files.writeString(
        folder.resolve("conf"),
        """
        [main]
        pg1-path=%2$s
        pg1-port=%3$d
        [global]
        repo1-path=%1$s/repo
        repo1-retention-full=2
        lock-path=%1$s/lock
        log-level-file=off
        compress-type=lz4
        start-fast=y
        """
            .formatted(folder, host.dataDir(), host.endpoint().port()));
    StepFailure.unless(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    return new BackedUpServer(
        folder, host, new PgBackRest(host.postgres, "main", Map.of("PGHOST", "127.0.0.1")));
  }

  /** Replaces the operator's own options. */
  void configure(String options) throws IOException {
    Files.writeString(folder.resolve("conf.d/own.conf"), "[global]\n" + options + "\n");
  }

  /** For a restore; pgBackRest 2.33 does not create it. */
  Path newDirectory(String name) throws IOException {
    var directory = Files.createDirectory(folder.resolve(name));
    return Files.setOwner(directory, Files.getOwner(host.dataDir()));
  }

  List<String> labels() throws IOException {
    return pgBackRest.info().labels();
  }

  /** Returns the label. */
  String good(String type, FormatRules members) throws Exception {
    var result = backUp(type, members);
    assertThat(result.text()).matches("[\\dF_-]+[FDI]");
    return result.text();
  }

  BackupReport.Result backUp(String type, FormatRules members) throws Exception {
    var request = new BackupRequest(Optional.of(type), false);
    var job = new BackupJob(request, false, pgBackRest, watch(), members);
    job.start();
    TestHost.eventually("the backup ends", () -> !job.isRunning());
    return job.report().result().orElseThrow();
  }

  /** That of an agent that has just become the leader. */
  RepositoryWatch watch() throws Exception {
    var watch =
        new RepositoryWatch(
            pgBackRest,
            new RepositoryWatch.Subject(
                "main",
                Optional.of(
                    new BackupSettings.Repository(folder + "/repo", Optional.empty(), 2, false)),
                host.query("SELECT system_identifier FROM pg_control_system()"),
                Optional.empty(),
                Integer.parseInt(host.query("SHOW server_version_num")) / 10_000,
                1));
    watch.advance(Lsn.parse(host.query("SELECT pg_current_wal_flush_lsn()")));
    return watch;
  }

  @Override
  public void close() throws IOException {
    host.close();
  }
}
