package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.backup.RefusalRules.Command;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PgBackRestCallTest {
  private static final String GET = " --no-archive-async archive-get %f \"%p\"";

  @Test
  void theCommandOfARepositoryIsRecognized() {
    var settings = Map.<String, Object>of("backup", Map.of("stanza", "a", "repository", "/b"));
    var parameters = DynamicSettingsReader.read(settings).settings().parameters();

    assertThat(restoreCommand(parameters.getOrDefault("archive_command", "")))
        .contains("pgbackrest --stanza=a" + GET);
    assertThat(
            PgBackRestCall.kind(parameters.getOrDefault("archive_command", ""), Optional.empty()))
        .isEqualTo(Command.PGBACKREST);
  }

  @ParameterizedTest
  @CsvSource({
    "/usr/bin/pgbackrest --stanza=a archive-push %p, , PGBACKREST",
    "test ! -f /a/%f && cp %p /a/%f && pgbackrest --stanza=a archive-push %p, , WITH_PGBACKREST",
    "pgbackrest --stanza=a archive-push %p && cp -n %p /a/%f, , WITH_PGBACKREST",
    "/opt/archive %p, a, WITH_PGBACKREST",
    "/opt/archive %p, , OTHER"
  })
  void onlyACommandWithNothingElseIsPgBackRestAlone(String command, String stanza, Command kind) {
    assertThat(PgBackRestCall.kind(command, Optional.ofNullable(stanza))).isEqualTo(kind);
  }

  @Test
  void onlyTheOptionsThatNameTheArchiveAreKept() {
    assertThat(
            restoreCommand(
                "test -d /var/lib/pgbackrest && /opt/pgbackrest --config '/etc/a b'"
                    + " --compress-level=1 archive-push %p --stanza main; echo --repo1-path=/c"))
        .contains("/opt/pgbackrest --config '/etc/a b' --stanza main" + GET);
  }

  @Test
  void aScriptCountsAsPgBackRestOnlyInAClusterWithAStanza() {
    var script = "/opt/archive %p /var/lib/pgbackrest";

    assertThat(restoreCommand(script)).isEmpty();
    assertThat(PgBackRestCall.restoreCommand(script, Optional.of("a")))
        .contains("pgbackrest --stanza=a" + GET);
  }

  private static Optional<String> restoreCommand(String archiveCommand) {
    return PgBackRestCall.restoreCommand(archiveCommand, Optional.empty());
  }
}
