package dev.matriarch.backup.job;

import static dev.matriarch.backup.job.BackedUpServer.ALONE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.repository.StoredFormats;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.BackupFormat;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("archive")
class BackupFormatTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"2.33", "2.45", "newest"})
  void aNewRepositoryGetsTheBestFormatAndAnExistingOneKeepsItsOwn(String version)
      throws IOException {
    // With the newest pgBackRest, a member that has 2.45 is added.
    var oldest = version.equals("newest") ? "2.45" : version;
    BackedUpServer.run(Scenario.class, folder, version, TestPrograms.forPgBackRest(oldest));
  }

  record Scenario(BackedUpServer server) {
    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        var scenario = new Scenario(server);
        switch (arguments[2]) {
          case "2.33" -> scenario.start(BackupFormat.PLAIN);
          case "2.45" -> {
            scenario.start(BackupFormat.BUNDLED);
            scenario.keepSeparateFiles();
          }
          default -> {
            scenario.start(BackupFormat.BLOCKS);
            scenario.addOlderMember();
          }
        }
      }
      System.out.println("passed");
    }

    private void start(BackupFormat expected) throws Exception {
      server.host().execute("CREATE TABLE t AS SELECT generate_series(1, 50000) n");
      assertThat(format(server.good("full", ALONE))).isEqualTo(expected);
      server.host().execute("UPDATE t SET n = 0 WHERE n = 7");
      var diff = server.good("diff", ALONE);
      assertThat(diff).endsWith("D");
      assertThat(format(diff)).isEqualTo(expected);
      restore("pgbackrest", diff);
    }

    private void keepSeparateFiles() throws Exception {
      server.configure("repo1-bundle=n");
      assertThat(format(server.good("full", ALONE))).isEqualTo(BackupFormat.PLAIN);
      server.good("full", ALONE);

      server.configure("");
      assertThat(format(server.good("diff", ALONE))).isEqualTo(BackupFormat.PLAIN);
    }

    private void addOlderMember() throws Exception {
      FormatRules members = ALONE.with(new NodeId("b"), PgBackRestVersion.parse("2.45"));
      var watch = server.watch();
      watch.check();
      assertThat(watch.unreadable(members).orElseThrow()).contains("b (pgBackRest 2.45)", "2.46");

      var next = server.good("diff", members);

      assertThat(next).endsWith("F");
      watch.check();
      assertThat(watch.unreadable(members)).isEmpty();
      restore(TestPrograms.unpacked("pgbackrest", "2.45").toString(), next);

      // That member is upgraded.
      var mixed = server.good("incr", ALONE);
      assertThat(format(mixed)).isEqualTo(BackupFormat.BLOCKS);
      restore("pgbackrest", mixed);
    }

    private BackupFormat format(String label) {
      return new StoredFormats(server.pgBackRest()).of(1, label);
    }

    /** pgBackRest verifies the checksum of each file. */
    private void restore(String program, String label) throws IOException {
      var user = OsUser.of(server.host().dataDir()).switchTo();
      var argv =
          List.of(
              program,
              "--stanza=main",
              "--set=" + label,
              "--pg1-path=" + server.newDirectory(label),
              "restore");
      assertThat(PgCommand.of(user, argv).runToSuccess(Duration.ofMinutes(5)))
          .isInstanceOf(Outcome.Done.class);
    }
  }
}
