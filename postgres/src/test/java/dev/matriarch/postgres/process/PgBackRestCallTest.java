package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PgBackRestCallTest {
  private static final String GET = " --no-archive-async archive-get %f \"%p\"";

  @Test
  void theCommandOfARepositoryIsRecognized() {
    var settings = Map.<String, Object>of("backup", Map.of("stanza", "a", "repository", "/b"));
    var parameters = DynamicSettingsReader.read(settings).settings().parameters();

    assertThat(restoreCommand(parameters.getOrDefault("archive_command", "")))
        .contains("pgbackrest --stanza=a" + GET);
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
