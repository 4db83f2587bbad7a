package dev.matriarch.backup.job;

import static dev.matriarch.backup.job.BackedUpServer.ALONE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.replay.CopyServer;
import dev.matriarch.backup.repository.BackupRestore;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups with a damaged page or of another timeline, which pgBackRest counts as successful. */
@Tag("archive")
class BackupExpiryTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"2.33", "2.45", "newest"})
  void damagedBackupsExpireNoGoodOne(String version) throws IOException {
    BackedUpServer.run(Scenario.class, folder, version);
  }

  @Test
  void aBackupDoesNotBuildOnThatOfAPromotedCopy() throws IOException {
    BackedUpServer.run(PromotedCopy.class, folder, "2.45");
  }

  static final class PromotedCopy {
    private PromotedCopy() {}

    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        var first = server.good("full", ALONE);
        server.good("full", ALONE);
        backUpCopy(server);

        assertThat(server.good("incr", ALONE)).endsWith("F");
        assertThat(server.labels()).hasSize(4).startsWith(first);
        assertThat(server.good("incr", ALONE)).endsWith("I");
      }
      System.out.println("passed");
    }

    private static void backUpCopy(BackedUpServer server) throws Exception {
      var copy = server.newDirectory("copy");
      var port = Integer.toString(FreePorts.next());
      var pgBackRest = server.pgBackRest().with("pg1-path", copy.toString()).with("pg1-port", port);
      var _ = pgBackRest.read("restore");
      Files.writeString(copy.resolve("pg_hba.conf"), "host all all 127.0.0.1/32 trust\n");
      var tools = server.host().postgres.resources().tools().found().orElseThrow();
      var start =
          List.of(
              tools.binaries().program("pg_ctl"),
              "start",
              "--pgdata=" + copy,
              "--log=" + copy.resolve("log"),
              "--options=--hot_standby=off --port=" + port);
      PgFixture.assertDone(
          new PgCommand(tools.user().switchTo(), start, pgBackRest.overrides())
              .runToSuccess(TestHost.PATIENCE));
      try {
        TestHost.eventually(
            "the promotion",
            () ->
                RunningPostmaster.find(copy).orElseThrow().file().status() == PidFile.Status.READY);
        pgBackRest.write("backup", List.of("--type=full", "--no-expire-auto"), _ -> {});
      } finally {
        new CopyServer(server.host().postgres, copy, tools.binaries().version().major(), true)
            .stop(PgStop.Mode.FAST);
      }
    }
  }

  record Scenario(BackedUpServer server) {
    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        new Scenario(server).run();
      }
      System.out.println("passed");
    }

    private void run() throws Exception {
      server.configure("repo1-retention-archive=2");
      var first = server.good("full", ALONE);
      var stray = Files.writeString(server.host().dataDir().resolve("stray"), "text");
      Files.setPosixFilePermissions(stray, Set.of());
      assertThat(backUp("full")).contains(stray + "' for read: [13] Permission denied");
      Files.delete(stray);
      var _ = server.pgBackRest().read("stop");
      assertThat(backUp("full")).contains("(stop file exists for stanza main)");
      var _ = server.pgBackRest().read("start");
      var file = damageTable();

      var failures = List.of(backUp("full"), backUp("full"), backUp("diff"));

      var labels = server.labels();
      assertThat(labels).hasSize(3).startsWith(first);
      assertThat(failures).allSatisfy(it -> assertThat(it).contains("checksum", file, first));
      var seenByNextLeader = server.watch().check();
      assertThat(seenByNextLeader.hole()).isEmpty();
      assertThat(seenByNextLeader.damage().orElseThrow().text()).contains(labels.getLast(), file);

      var copy = server.newDirectory("damaged");
      new BackupRestore(server.pgBackRest(), 1, labels.getLast(), _ -> {}).into(copy, Map.of());
      assertThat(copy.resolve(file)).hasSameBinaryContentAs(server.host().dataDir().resolve(file));

      // A good backup depends on the damaged one, which stays and must not count.
      server.configure("");
      server.host().execute("DROP TABLE t");
      server.good("diff", ALONE);
      assertThat(server.watch().check().damage()).isEmpty();
      var second = server.good("full", ALONE);
      assertThat(server.labels()).hasSize(5).startsWith(first).endsWith(second);

      var third = server.good("full", ALONE);
      assertThat(server.labels()).containsExactly(second, third);

      server.configure("expire-auto=n");
      var fourth = server.good("full", ALONE);
      assertThat(server.labels()).containsExactly(second, third, fourth);
    }

    private String damageTable() throws Exception {
      var host = server.host();
      host.execute("CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT 1");
      host.execute("CHECKPOINT");
      var file = host.query("SELECT pg_relation_filepath('t')");
      var bytes = Files.readAllBytes(host.dataDir().resolve(file));
      bytes[4000]++;
      Files.write(host.dataDir().resolve(file), bytes);
      return file;
    }

    private String backUp(String type) throws Exception {
      return server.backUp(type, ALONE).text();
    }
  }
}
