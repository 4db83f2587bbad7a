package dev.matriarch.backup.job;

import static dev.matriarch.backup.job.BackedUpServer.ALONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** pgBackRest labels backups with the local time. */
@Tag("archive")
class BackupLabelTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"2.33", "2.45", "newest"})
  void backupsFollowThoseOfAHostInTheEast(String version) throws IOException {
    BackedUpServer.run(Scenario.class, folder, version);
  }

  static final class Scenario {
    private Scenario() {}

    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        server.pgBackRest().write("stanza-create", List.of(), _ -> {});
        backUpIn("EAST-15", "full", server);
        backUpIn("EAST-16", "diff", server);

        var diff = server.good("diff", ALONE);
        var full = server.good("full", ALONE);

        assertThat(server.labels()).hasSize(4).endsWith(diff, full);
        assertThatThrownBy(() -> backUpIn("UTC0", "full", server))
            .hasMessageContaining("is not later than latest backup label '" + full);

        backUpIn("EAST-17", "full", server);
        var expired = server.labels().getLast();
        server.pgBackRest().write("expire", List.of("--set=" + expired), _ -> {});
        var next = server.good("full", ALONE);

        assertThat(server.labels()).doesNotContain(expired).endsWith(next);
      }
      System.out.println("passed");
    }

    private static void backUpIn(String zone, String type, BackedUpServer server)
        throws IOException {
      server
          .pgBackRest()
          .withVariable("TZ", zone)
          .write("backup", List.of("--type=" + type), _ -> {});
    }
  }
}
