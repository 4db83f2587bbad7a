package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Bootstrapping a cluster from a pgBackRest repository; pgBackRest writes the recovery settings.
 */
@Tag("postgres")
class PgBackRestTest {
  private static final Path PROGRAM = TestPrograms.unpacked("pgbackrest", "newest");

  private static long deadline() {
    return HostClock.bootMillis() + 600_000;
  }

  private static void done(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }

  private static void execute(TestInstance server, String sql) throws SQLException {
    try (var connection = server.connect();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Test
  void theLastSegmentOfADemotedPrimaryIsArchivedAsynchronously() throws Exception {
    try (var server = TestInstance.create()) {
      var shared = Files.createDirectory(server.root.resolve("shared"));
      PgFixture.own(shared);
      var user = server.user.switchTo();
      var program =
          "%s --repo1-path=%s --lock-path=%2$s/lock --log-level-file=off --stanza=main --pg1-path=%s"
              .formatted(PROGRAM, shared, server.dataDir);
      TestInstance.run(user, "sh", "-c", program + " --no-online stanza-create");
      server.configure("archive_mode", "on");
      server.configure(
          "archive_command",
          "%s --archive-async --spool-path=%s/spool archive-push %%p".formatted(program, shared));
      var stopped = server.control();
      var _ = server.standby();
      var local = PgConnection.to(new Endpoint("127.0.0.1", server.port), PgFixture.SUPERUSER);

      done(new LastSegment(local, server.dataDir, server.user, TestHost.PATIENCE).archive(stopped));

      assertThat(shared.resolve("archive")).isDirectoryRecursivelyContaining("glob:**.gz");
    }
  }

  @Test
  void rowsDeletedAfterTheTargetAreRestored() throws Exception {
    var shared = TestPlace.directory("matriarch-actors");
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    var words =
        List.of(
            PROGRAM.toString(),
            "--repo1-path=%s/repo".formatted(shared),
            "--lock-path=%s/lock".formatted(shared),
            "--log-level-file=off",
            "--stanza=main");
    var program = String.join(" ", words);
    String before;
    try (var source = TestInstance.create()) {
      var own = "--pg1-path=" + source.dataDir;
      source.configure("unix_socket_directories", shared.toString());
      source.configure("archive_mode", "on");
      source.configure("archive_command", "%s %s archive-push %%p".formatted(program, own));
      var _ = source.primary();
      for (var command : List.of("stanza-create", "backup")) {
        var argv = new ArrayList<>(words);
        argv.addAll(
            List.of(
                own, "--pg1-port=" + source.port, "--pg1-socket-path=" + shared, "--start-fast"));
        argv.removeIf(it -> it.equals("--start-fast") && !command.equals("backup"));
        argv.add(command);
        TestInstance.run(source.user.switchTo(), argv.toArray(String[]::new));
      }
      // pgBackRest compares whole seconds, and selects a backup only for a later recovery target.
      var backedUp = source.query("SELECT extract(epoch FROM clock_timestamp())::bigint");
      TestHost.eventually(
          "the next second has begun",
          () ->
              source
                  .query("SELECT clock_timestamp() >= to_timestamp(%s + 1)".formatted(backedUp))
                  .equals("t"));
      execute(source, "CREATE TABLE t AS SELECT 1 AS n");
      before = source.query("SELECT clock_timestamp()");
      execute(source, "DELETE FROM t");
      var last = source.query("SELECT pg_walfile_name(pg_switch_wal())");
      TestHost.eventually(
          "all is archived",
          () ->
              source
                  .query("SELECT last_archived_wal >= '%s' FROM pg_stat_archiver".formatted(last))
                  .equals("t"));
    }
    var root = TestPlace.directory("matriarch-actors");
    var method =
        """
        method: pgbackrest
        pgbackrest:
          command: %s --pg1-path=%s/data --type=time "--target=%s" --target-timeline=1 restore
          no_params: true
          keep_existing_recovery_conf: true
        """
            .formatted(program, root, before);
    try (var host = new TestHost("b", root, "", method, "")) {
      done(host.postgres.restore(host.dynamic()));
      done(host.postgres.initialise(host.dynamic(), PgBackRestTest::deadline, _ -> {}));
      assertThat(host.query("SELECT n FROM t")).isEqualTo("1");
    }
    TestInstance.run(Optional.empty(), "rm", "-rf", shared.toString());
  }
}
