package dev.matriarch.actors.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.actors.ChildJvm;
import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.DiskReserve;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.actors.replacement.WalSwitch;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores beside a running server, whose data, WAL and tablespace each have their own disk. */
@Tag("restore")
class TrialRestoreTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aRestoreLeavesTheRunningServerItsSpace(String version) throws IOException {
    run(version, "space");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aBackupOnAnAbandonedTimelineIsRestored(String version) throws IOException {
    run(version, "abandoned");
  }

  /** pgBackRest and its configuration are found through the environment. */
  private void run(String version, String scenario) throws IOException {
    var program = TestPrograms.unpacked("pgbackrest", version);
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    try (var _ = TestMount.at(folder.resolve("data"), 1000);
        var _ = TestMount.at(folder.resolve("wal"), 4000);
        var _ = TestMount.at(folder.resolve("space"), 1000)) {
      var environment =
          Map.of(
              "PATH",
              program.getParent() + ":" + System.getenv("PATH"),
              "PGBACKREST_CONFIG",
              folder + "/conf");
      assertThat(ChildJvm.run(Scenario.class, environment, List.of(folder.toString(), scenario)))
          .endsWith("passed");
    }
  }

  record Scenario(Path folder, TestHost host, PgBackRest pgBackRest) {
    static void main(String[] arguments) throws Exception {
      var folder = Path.of(arguments[0]);
      var parameters =
          ", archive_mode: 'on', archive_command: 'pgbackrest --stanza=main archive-push %p'";
      try (var host =
          new TestHost(
              "a",
              Files.createDirectory(folder.resolve("data/a")),
              parameters,
              "initdb: [{waldir: %s/wal/a}]".formatted(folder),
              "")) {
        var scenario = new Scenario(folder, host, new PgBackRest(host.postgres, "main"));
        scenario.start();
        switch (arguments[1]) {
          case "space" -> scenario.space();
          case "abandoned" -> scenario.abandoned();
          default -> throw new IllegalArgumentException(arguments[1]);
        }
      }
      System.out.println("passed");
    }

    private void start() throws Exception {
      Files.writeString(
          folder.resolve("conf"),
          """
          [global]
          repo1-path=%1$s/repo
          repo1-cipher-type=aes-256-cbc
          repo1-cipher-pass=sesame
          repo1-bundle=y
          lock-path=%1$s/lock
          log-path=%1$s
          log-level-file=detail
          compress-type=lz4
          start-fast=y
          [main]
          pg1-path=%2$s
          pg1-port=%3$d
          """
              .formatted(folder, host.dataDir(), host.endpoint().port()));
      StepFailure.unless(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      asOwner("pgbackrest", "--stanza=main", "stanza-create");
    }

    private void space() throws Exception {
      asOwner("mkdir", folder + "/space/a");
      host.execute("CREATE TABLESPACE s LOCATION '%s/space/a'".formatted(folder));
      fill("t", "s", 20);
      var backup = backUp();
      fill("growth", "pg_default", 80);
      new WalSwitch(host.postgres).run();
      var plan = plan(backup);
      var directory = new RestoreDirectory(host.postgres, plan);
      assertThat(directory.problems(backup.bytes())).isEmpty();

      leave("space", 74);
      assertThat(directory.problems(backup.bytes()))
          .singleElement()
          .asString()
          .contains("about 20 MB", folder + "/space,");
      requireStopped(directory, () -> directory.copy(_ -> {}));

      leave("space", 500);
      leave("data", 100);
      assertThat(directory.problems(backup.bytes())).isEmpty();
      directory.copy(_ -> {});
      var server = new PrivateServer(host.postgres, plan);
      requireStopped(directory, () -> server.recover(host.dynamic(), _ -> {}));

      var test = "cd %s && %s".formatted(host.dataDir(), DiskReserve.SHELL_TEST);
      asOwner("sh", "-c", test);
      leave("space", 60);
      assertThatThrownBy(() -> asOwner("sh", "-c", test)).hasMessageContaining("status 1");
    }

    private void abandoned() throws Exception {
      var fork = host.query("SELECT pg_current_wal_lsn()");
      var plan = plan(backUp());
      host.execute(
          "CREATE SUBSCRIPTION orders CONNECTION 'dbname=none' PUBLICATION p WITH (connect ="
              + " false)");
      for (var i = 0; i < 3; i++) {
        host.execute("CREATE ROLE r" + i);
        new WalSwitch(host.postgres).run();
      }
      host.execute("ALTER SUBSCRIPTION orders RENAME TO later");
      var history =
          Files.writeString(folder.resolve("00000002.history"), "1\t%s\trestore\n".formatted(fork));
      asOwner("pgbackrest", "--stanza=main", "archive-push", history.toString());
      var directory = new RestoreDirectory(host.postgres, plan);
      var server = new PrivateServer(host.postgres, plan);

      directory.copy(_ -> {});

      assertThat(directory.path().resolve("postgresql.auto.conf.restored"))
          .content()
          .doesNotContain("restore_command", "recovery_target");
      try {
        host.execute("ALTER SYSTEM SET shared_buffers = '1GB'");
        assertThat(server.recovery(host.dynamic())).containsEntry("shared_buffers", "256MB");
        assertThat(server.recover(host.dynamic(), _ -> {})).isPresent();
        assertThat(folder.resolve("main-archive-get-async.log")).content().contains("found 0000");
        assertThat(directory.path()).isDirectoryNotContaining("glob:**.spool");
        assertThat(Subscriptions.of(host.postgres, directory.path())).containsExactly("orders");
        try (var connection =
            host.postgres.local().openBySocket(directory.path(), TestHost.PATIENCE)) {
          assertThat(
                  Sql.value(connection, "SELECT count(*) FROM pg_roles WHERE rolname ~ '^r[0-2]'"))
              .contains("3");
        }
      } finally {
        server.stop();
      }
    }

    private void requireStopped(RestoreDirectory directory, DiskReserve.Work work)
        throws Exception {
      assertThatThrownBy(work::run).hasMessageContaining("less than 64 MB were left");
      assertThat(directory.path()).doesNotExist();
      assertThat(folder.resolve("space")).isDirectoryNotContaining("glob:**.restore");
      assertThat(folder.resolve("wal")).isDirectoryNotContaining("glob:**.restore");
      host.execute("INSERT INTO t VALUES (1); CHECKPOINT");
    }

    /** One row fills a page, and needs little WAL. */
    private void fill(String table, String tablespace, int megabytes) throws SQLException {
      host.execute(
          "CREATE TABLE %s WITH (fillfactor = 10) TABLESPACE %s AS SELECT generate_series(1, %d), repeat('x', 500)"
              .formatted(table, tablespace, megabytes * 128));
    }

    private void leave(String disk, int megabytes) {
      var file = folder.resolve(disk).toFile();
      new TestMount(file.toPath())
          .resize((int) ((file.getTotalSpace() - file.getUsableSpace()) >> 20) + megabytes);
    }

    private Stanza.Backup backUp() throws IOException {
      asOwner("pgbackrest", "--stanza=main", "backup");
      return pgBackRest.info().backups().getLast();
    }

    private RestorePlan plan(Stanza.Backup backup) {
      return new RestorePlan(
          RestoreTarget.LATEST,
          "main",
          1,
          backup.summary().label(),
          1,
          11,
          Integer.parseInt(backup.database().major()),
          ".20270314T020000.restore",
          pgBackRest.tablespaces(backup));
    }

    private void asOwner(String... argv) {
      var login =
          Map.of(
              "PGHOST",
              "127.0.0.1",
              "PGPASSWORD",
              host.settings().superuser().password().orElseThrow());
      StepFailure.unless(
          new PgCommand(OsUser.of(host.dataDir()).switchTo(), List.of(argv), login)
              .runToSuccess(Duration.ofMinutes(3)));
    }
  }
}
