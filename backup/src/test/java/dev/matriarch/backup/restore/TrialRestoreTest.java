package dev.matriarch.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.backup.replay.CopySettings;
import dev.matriarch.backup.repository.ArchivedRecords;
import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.WalSwitch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores beside a running server, whose data, WAL and tablespace each have their own disk. */
@Tag("archive")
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

  @ParameterizedTest
  @CsvSource({"2.45,isolated", "newest,isolated", "2.45,damaged", "newest,unchecksummed"})
  void aRestoreTestTouchesNothingAndFindsDamage(String version, String scenario)
      throws IOException {
    run(version, scenario);
  }

  @Test
  void aTablespaceThatOnlyTheReplayHasCreatedIsDeletedWithTheCopy() throws IOException {
    run("newest", "replayed");
  }

  @Test
  void aBackupWithLargeWalSegmentsIsTestedAndRestored() throws IOException {
    run("newest", "large");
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
      assertThat(
              ChildJvm.run(
                  TestPrograms.forPgBackRest(version),
                  Scenario.class,
                  environment,
                  List.of(folder.toString(), scenario)))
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
              "initdb: [{waldir: %s/wal/a}, {wal-segsize: %d}]"
                  .formatted(folder, arguments[1].equals("large") ? 64 : 16),
              "")) {
        var scenario = new Scenario(folder, host, new PgBackRest(host.postgres, "main"));
        scenario.start();
        switch (arguments[1]) {
          case "space" -> scenario.space();
          case "abandoned" -> scenario.abandoned();
          case "isolated" -> scenario.isolated();
          case "replayed" -> scenario.replayed();
          case "large" -> scenario.large();
          case "damaged" -> scenario.damaged();
          case "unchecksummed" -> scenario.unchecksummed();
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
      host.execute("CREATE DATABASE \"copy (2) => /archive\"");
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
      requireStopped(directory, () -> server.recover(host.dynamic(), Optional.empty(), _ -> {}));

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
        assertThat(new CopySettings(directory.server(), host.dynamic()).recovery("main"))
            .containsEntry("shared_buffers", "256MB");
        assertThat(server.recover(host.dynamic(), Optional.empty(), _ -> {})).isEmpty();
        assertThat(server.open(host.dynamic())).isPresent();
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

    private void isolated() throws Exception {
      asOwner("mkdir", folder + "/space/a", folder + "/space/b");
      host.execute("CREATE TABLESPACE s LOCATION '%s/space/a'".formatted(folder));
      host.execute("CREATE DATABASE \"odd /?'name\"");
      fill("t", "s", 1);
      host.execute("CREATE TABLESPACE dropped LOCATION '%s/space/b'".formatted(folder));
      var settings =
          "data_directory = '%s'\nexternal_pid_file = '%s/pid'\nhba_file = '/none'\n"
              .formatted(host.dataDir(), folder);
      Files.writeString(host.dataDir().resolve("postgresql.auto.conf"), settings);
      var backup = backUp();
      host.execute("DROP TABLESPACE dropped");
      var segment = archive();
      assertThat(
              BackupListing.lastCommitIn(
                      new ArchivedRecords(new PgBackRest(host.postgres, "main"), host.dataDir()),
                      segment)
                  .orElseThrow())
          .isBetween(Instant.ofEpochSecond(backup.summary().finishedAt()), Instant.now());
      var seen = new ArrayList<String>();
      var copy = new RestoreDirectory(host.postgres, testPlan(backup)).path();
      assertThat(
              test(
                  backup,
                  step -> {
                    seen.add(step);
                    if (step.startsWith("checking database 1")) {
                      assertThat(folder.resolve("pid")).doesNotExist();
                      var server = RunningPostmaster.find(copy).orElseThrow().process();
                      assertThat(ServerProcesses.children(server))
                          .isNotEmpty()
                          .allSatisfy(it -> {
                            assertThat(it.commandLine().orElse(""))
                                .doesNotContain("archiver", "launcher");
                            assertThat(it.read("oom_score_adj").orElse("1000")).contains("1000");
                          });
                    }
                  }))
          .isPresent();
      assertThat(seen).contains("checking database 3 of 3", "verifying page checksums: 100%");
      assertThat(new ListedArchive(pgBackRest, List.of(backup.database()), 16 << 20).names(""))
          .noneMatch(it -> it.endsWith(".history"));

      // As if it had appeared after the plan was made. A replay would bring the dropped table back.
      host.execute("CREATE TABLESPACE late LOCATION '%s/space/b'".formatted(folder));
      fill("late", "late", 1);
      var file = host.dataDir().resolve(host.query("SELECT pg_relation_filepath('late')"));
      archive();
      host.execute("DROP TABLE late");
      host.execute("CHECKPOINT");
      assertThatThrownBy(() -> test(backup, _ -> {})).hasMessage(TestCopy.NEW_TABLESPACE);
      new RestoreDirectory(host.postgres, plan(backup)).copy(_ -> {});
      var restore = new PrivateServer(host.postgres, plan(backup));
      try {
        assertThatThrownBy(() -> restore.recover(host.dynamic(), Optional.empty(), _ -> {}))
            .hasMessageContaining("a tablespace was created during the restore");
      } finally {
        restore.stop();
      }
      assertThat(file).doesNotExist();
      assertThat(host.query("SELECT count(*) FROM t")).isEqualTo("128");
    }

    private void replayed() throws Exception {
      var backup = backUp();
      var names = List.of("alone", "older", "reused");
      var space = folder.resolve("space");
      for (var name : names) {
        asOwner("mkdir", space + "/" + name);
        host.execute("CREATE TABLESPACE %1$s LOCATION '%2$s/%1$s'".formatted(name, space));
        fill(name, name, 1);
      }
      var table = Path.of(host.query("SELECT pg_relation_filepath('alone')"));
      var version = table.getName(2);
      archive();
      // The copy must not see the drops.
      host.execute("ALTER SYSTEM SET archive_command = 'true'");
      host.execute("SELECT pg_reload_conf()");
      for (var name : names) {
        host.execute("DROP TABLE " + name);
        host.execute("DROP TABLESPACE " + name);
      }
      var notes = Files.createFile(space.resolve("alone/notes"));
      asOwner("mkdir", space + "/older/" + version);
      var plan = plan(backup, RestorePlan.DUMP);
      new RestoreDirectory(host.postgres, plan).copy(_ -> {});
      var _ =
          new PrivateServer(host.postgres, plan).recover(host.dynamic(), Optional.empty(), _ -> {});
      assertThat(space.resolve("alone").resolve(table.subpath(2, 5))).exists();
      // As a standby does when it replays a new CREATE TABLESPACE.
      Files.createSymbolicLink(host.dataDir().resolve("pg_tblspc/1"), space.resolve("reused"));

      new DumpCopy(host.postgres, plan).delete();

      try (var left = Files.list(space.resolve("alone"))) {
        assertThat(left).containsExactly(notes);
      }
      assertThat(space.resolve("older").resolve(version)).exists();
      assertThat(space.resolve("reused").resolve(version)).exists();
    }

    private void large() throws Exception {
      var backup = backUp();
      fill("t", "pg_default", 1);
      archive();
      assertThat(test(backup, _ -> {})).isPresent();

      var directory = new RestoreDirectory(host.postgres, plan(backup));
      var server = new PrivateServer(host.postgres, plan(backup));
      directory.copy(_ -> {});
      try {
        assertThat(server.recover(host.dynamic(), Optional.empty(), _ -> {})).isEmpty();
        assertThat(server.open(host.dynamic())).isPresent();
        try (var connection =
            host.postgres.local().openBySocket(directory.path(), TestHost.PATIENCE)) {
          assertThat(Sql.value(connection, "SELECT count(*) FROM public.t")).contains("128");
        }
      } finally {
        server.stop();
      }
    }

    private void damaged() throws Exception {
      var backup = backUp();
      var segment = inRepository(archive());
      damage(segment);
      assertThatThrownBy(() -> test(backup, _ -> {}))
          .hasMessageContainingAll("could not restore file", "pgBackRest cannot read the file");
      Files.delete(segment);
      assertThatThrownBy(() -> test(backup, _ -> {}))
          .hasMessageContaining("the replay ended early");
      damage(newTable());
      var later = backUp();
      assertThatThrownBy(() -> test(later, _ -> {}))
          .hasMessageContainingAll("pg_checksums", "checksum verification failed");
      damage(folder.resolve("repo/backup/main/%s/bundle/1".formatted(later.summary().label())));
      assertThatThrownBy(() -> test(later, _ -> {}))
          .hasMessageContaining("pgbackrest restore exited");
    }

    private void unchecksummed() throws Exception {
      StepFailure.unless(host.postgres.stop(false));
      asOwner(
          TestPrograms.BINARIES.program("pg_checksums"), "--disable", "--pgdata=" + host.dataDir());
      StepFailure.unless(
          host.postgres.startPrimary(
              host.dynamic(), StandbyNames.NONE, () -> HostClock.bootMillis() + 600_000, _ -> {}));
      var file = newTable();
      var _ = test(backUp(), _ -> {});
      damage(file);
      assertThatThrownBy(() -> test(backUp(), _ -> {})).hasMessageContaining("invalid page");
      Files.delete(file);
      assertThatThrownBy(() -> test(backUp(), _ -> {}))
          .hasMessageContaining("lacks the file base/");
    }

    private Optional<String> test(Stanza.Backup backup, Consumer<String> progress)
        throws Exception {
      var bytes = ControlFile.read(host.dataDir()).orElseThrow().walSegmentBytes();
      var last =
          host.query("SELECT pg_walfile_name(pg_current_wal_insert_lsn() - %d)".formatted(bytes));
      var wal =
          new ExpectedWal(
              backup.firstSegment(),
              last,
              last,
              bytes,
              0,
              Optional.empty(),
              new TreeMap<>(),
              false,
              false,
              false);
      try {
        return new TestCopy(host.postgres, testPlan(backup)).check(host.dynamic(), wal, progress);
      } finally {
        TestCopy.cleanUp(host.postgres);
        for (var disk : List.of("data/a", "wal", "space")) {
          assertThat(folder.resolve(disk)).isDirectoryNotContaining("glob:**.restore-test");
        }
      }
    }

    private RestorePlan testPlan(Stanza.Backup backup) {
      return plan(backup, RestorePlan.TEST);
    }

    /** Returns the segment, which ends with a commit. */
    private String archive() throws Exception {
      var segment = host.query("SELECT pg_walfile_name(pg_current_wal_insert_lsn())");
      new WalSwitch(host.postgres).run();
      return segment;
    }

    /** Returns its file, which PostgreSQL will not write again. */
    private Path newTable() throws SQLException {
      host.execute("CREATE TABLE \"o'd?d\" WITH (autovacuum_enabled = off) AS SELECT 1");
      host.execute("CHECKPOINT");
      return host.dataDir().resolve(host.query("SELECT pg_relation_filepath('\"o''d?d\"')"));
    }

    private Path inRepository(String segment) throws IOException {
      try (var files = Files.walk(folder.resolve("repo/archive"))) {
        return files.filter(it -> it.toString().contains(segment + "-")).findFirst().orElseThrow();
      }
    }

    private static void damage(Path file) throws IOException {
      var bytes = Files.readAllBytes(file);
      Arrays.fill(bytes, 8, 100, (byte) -1);
      Files.write(file, bytes);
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
      return plan(backup, "restore");
    }

    private RestorePlan plan(Stanza.Backup backup, String purpose) {
      return new RestorePlan(
          RestoreTarget.LATEST,
          "main",
          1,
          backup.summary().label(),
          1,
          11,
          Integer.parseInt(backup.database().major()),
          ".20270314T020000." + purpose,
          BackupManifest.read(pgBackRest, backup).tablespaces(),
          Optional.empty(),
          Optional.empty());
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
