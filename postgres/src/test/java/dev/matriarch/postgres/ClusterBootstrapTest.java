package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bootstrapping a cluster from another cluster's backup and WAL archive. */
@Tag("postgres")
class ClusterBootstrapTest {
  private final List<TestHost> hosts = new ArrayList<>();
  private Path shared = Path.of("");
  private Path archive = Path.of("");
  private Path backup = Path.of("");
  private TestHost source;
  private String beforeTheMistake = "";

  @BeforeEach
  void backUp() throws Exception {
    shared = TestPlace.directory("matriarch-actors");
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    archive = shared.resolve("archive");
    backup = shared.resolve("backup");
    TestInstance.run(PgFixture.OS_USER, "mkdir", archive.toString());
    source =
        host(
            "a",
            ", archive_mode: \"on\", archive_command: \"cp %%p %s/%%f\"".formatted(archive),
            "");
    done(source.postgres.initialise(source.dynamic(), ClusterBootstrapTest::deadline, _ -> {}));
    source.execute("CREATE TABLE t AS SELECT 1 AS n");
    TestInstance.run(
        PgFixture.OS_USER,
        TestPrograms.BINARIES.program("pg_basebackup"),
        "--dbname=host=127.0.0.1 port=%d user=repl password=repl'secret"
            .formatted(source.endpoint().port())
            .replace("repl'secret", "repl\\'secret"),
        "--pgdata=" + backup,
        "--checkpoint=fast",
        "--wal-method=none");
    source.execute("INSERT INTO t VALUES (2)");
    beforeTheMistake = source.query("SELECT clock_timestamp()");
    source.execute("DELETE FROM t");
    var last = source.query("SELECT pg_walfile_name(pg_switch_wal())");
    TestHost.eventually("all is archived", () -> Files.exists(archive.resolve(last)));
  }

  @AfterEach
  void end() throws IOException {
    for (var host : hosts) {
      host.close();
    }
    TestInstance.run(Optional.empty(), "rm", "-rf", shared.toString());
  }

  private TestHost host(String name, String parameters, String bootstrap) throws IOException {
    var host =
        new TestHost(name, TestPlace.directory("matriarch-actors"), parameters, bootstrap, "");
    hosts.add(host);
    return host;
  }

  /** A bootstrap method that runs this shell command, with the data directory in {@code $to}. */
  private String method(String command, String recovery) throws IOException {
    var script = shared.resolve("restore");
    Files.writeString(script, "#!/bin/sh\nto=${2#--datadir=}\n%s\n".formatted(command));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    return """
    method: restore
    restore:
      command: %s
      recovery_conf:
        restore_command: cp %s/%%f "%%p"
        %s
    """
        .formatted(script, archive, recovery);
  }

  private String copying() {
    return "cp -a %s/. \"$to\"".formatted(backup);
  }

  private static long deadline() {
    return HostClock.bootMillis() + 600_000;
  }

  private static void done(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }

  @Test
  void rowsDeletedAfterTheTargetAreRestoredAndSurviveARestart() throws Exception {
    var method = method(copying(), "recovery_target_time: '%s'".formatted(beforeTheMistake));
    var psql = TestPrograms.BINARIES.program("psql");
    var script = "post_bootstrap: %s -c 'CREATE TABLE prepared ()'\n".formatted(psql);
    var host = host("b", "", script + method);

    done(host.postgres.restore(host.dynamic()));

    assertThat(host.dataDir().resolve("postmaster.pid")).as("nobody reaches it").doesNotExist();
    assertThat(host.dataDir().resolve("recovery.signal")).doesNotExist();
    assertThat(host.postgres.resources().mark().isOf(RebuildMark.Work.RESTORED)).isTrue();

    done(host.postgres.initialise(host.dynamic(), ClusterBootstrapTest::deadline, _ -> {}));

    assertThat(host.query("SELECT string_agg(n::text, ' ') FROM t")).isEqualTo("1 2");
    assertThat(host.query("SELECT count(*) FROM prepared")).isEqualTo("0");
    assertThat(host.query("SHOW recovery_target_time")).isEmpty();
    assertThat(host.postgres.resources().mark().isSet()).isFalse();
    host.execute("INSERT INTO t VALUES (3)");
    done(host.postgres.stop(false));
    done(
        host.postgres.startPrimary(
            host.dynamic(), StandbyNames.NONE, ClusterBootstrapTest::deadline, _ -> {}));
    assertThat(host.query("SELECT count(*) FROM t")).isEqualTo("3");
    assertThat(host.query("SELECT pg_walfile_name(pg_current_wal_lsn())")).startsWith("00000002");
  }

  @Test
  void theCommandMayCreateTheDataDirectory() throws Exception {
    var host = host("b", "", method("mkdir \"$to\" && " + copying(), ""));
    PgFixture.own(host.root());

    done(host.postgres.restore(host.dynamic()));
  }

  @Test
  void failedAttemptsAreCountedBesideTheTargetOfASymbolicLink() throws Exception {
    var host = host("b", "", method("exit 3", ""));
    for (var name : List.of("pg", "pg.1.failed", "pg.2.failed", "pg.3.failed")) {
      Files.createDirectories(host.root().resolve("disk").resolve(name));
    }
    Files.createSymbolicLink(host.dataDir(), host.root().resolve("disk/pg"));

    assertThat(host.postgres.restore(host.dynamic())).asString().contains("3 attempts have failed");
  }

  @Test
  void theDataOfFailedAttemptsIsKeptAndTheirNumberIsLimited() throws Exception {
    var host = host("b", "", method(copying() + "; echo no space; exit 3", ""));

    assertThat(host.postgres.restore(host.dynamic()))
        .isInstanceOfSatisfying(
            Outcome.Failed.class,
            it -> assertThat(it.reason()).contains("exited with status 3: no space", ".failed"));
    assertThat(host.postgres.resources().mark().isSet()).isFalse();
    assertThat(host.dataDir()).doesNotExist();

    for (var before : List.of("data.1.failed", "data.2.failed")) {
      Files.createDirectory(host.root().resolve(before));
    }
    assertThat(host.postgres.restore(host.dynamic()))
        .isInstanceOfSatisfying(
            Outcome.Failed.class, it -> assertThat(it.reason()).contains("3 attempts have failed"));
  }

  @Test
  void aNewServerThatCannotStartLeavesNoDirectoriesBehind() throws Exception {
    var host = host("b", ", shared_preload_libraries: missing", "");

    for (var attempt = 0; attempt < 2; attempt++) {
      assertThat(host.postgres.initialise(host.dynamic(), ClusterBootstrapTest::deadline, _ -> {}))
          .asString()
          .contains("could not access file \"missing\"");
    }
    assertThat(host.root()).isDirectoryNotContaining("glob:**.failed");

    for (var before : List.of("data.1.failed", "data.2.failed", "data.3.failed")) {
      Files.createDirectory(host.root().resolve(before));
    }
    assertThat(host.postgres.initialise(host.dynamic(), ClusterBootstrapTest::deadline, _ -> {}))
        .asString()
        .contains("3 attempts have failed");
  }

  @Test
  void aTargetThatTheArchiveDoesNotReachIsNoCluster() throws Exception {
    var host = host("b", "", method(copying(), "recovery_target_time: '2999-01-01 00:00:00+00'"));

    assertThat(host.postgres.restore(host.dynamic()))
        .isInstanceOfSatisfying(
            Outcome.Failed.class,
            it ->
                assertThat(it.reason())
                    .contains("recovery ended before configured recovery target was reached"));
  }

  /** As the backup of a standby has it. */
  @Test
  void aStandbysCommandDoesNotTurnAnUnreachableArchiveIntoTheEndOfTheWal() throws Exception {
    var command = ArchiveCommands.cancelableRestore("test %f != 00000002.history || exit 255; cp");
    var host = host("b", "", method(copying(), "").replace(": cp ", ": " + command + " "));

    assertThat(host.postgres.restore(host.dynamic()))
        .isInstanceOfSatisfying(
            Outcome.Failed.class, it -> assertThat(it.reason()).contains("exit code 255"));
  }

  @Test
  void anInvalidRecoveryTargetIsReportedBeforeTheScriptRuns() throws Exception {
    var host = host("b", "", method("touch %s/ran".formatted(shared), "recovery_target_lsn: then"));

    assertThat(host.postgres.restore(host.dynamic()))
        .isInstanceOfSatisfying(
            Outcome.Failed.class,
            it -> assertThat(it.reason()).contains("restore.recovery_conf.recovery_target_lsn"));
    assertThat(shared.resolve("ran")).doesNotExist();
  }
}
