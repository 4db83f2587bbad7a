package dev.matriarch.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StanzaJsonTest {
  private static final String SEGMENT = "000000010000000000000002";

  @TempDir private Path folder;

  @Test
  void onlyOnlineBackupsOfEachRepositorysCurrentDatabaseCount() throws IOException {
    var stanza =
        read(
            """
            [{"archive": [{"database": {"id": 1, "repo-key": 1}, "id": "15-1"}, {"database": {"id": 2, "repo-key": 1}, "id": "17-2"}],
              "backup": [
                {"label": "former", "archive": {"start": "%1$s", "stop": "%1$s"}, "database": {"id": 1, "repo-key": 1}},
                {"label": "offline", "archive": {"start": null, "stop": null}, "database": {"id": 2, "repo-key": 1}},
                {"label": "2F", "archive": {"start": "%1$s", "stop": "%1$s"}, "database": {"id": 1, "repo-key": 2},
                 "error": true, "reference": ["1F"], "timestamp": {"start": 1, "stop": 2}, "type": "diff"}],
              "db": [{"id": 1, "repo-key": 1, "system-id": 70, "version": "15"},
                     {"id": 2, "repo-key": 1, "system-id": 7723766354639250320, "version": "17"},
                     {"id": 1, "repo-key": 2, "system-id": 7723766354639250320, "version": "17"}],
              "repo": [{"key": 1, "status": {"code": 0}}, {"key": 2, "status": {"code": 0}},
                       {"key": 3, "status": {"code": 99, "message": "[PathOpenError]\\n denied"}}]}]
            """
                .formatted(SEGMENT));

    var second = new Stanza.Database(2, "17-1", "7723766354639250320", "17");
    assertThat(stanza.databases())
        .containsExactly(new Stanza.Database(1, "17-2", "7723766354639250320", "17"), second);
    assertThat(stanza.backups())
        .containsExactly(
            new Stanza.Backup(
                new BackupReport.Backup("2F", "diff", 1, 2), second, SEGMENT, SEGMENT, true, 0));
    assertThat(stanza.errors()).containsExactly("repo3: PathOpenError. See the agent's log");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "[]", "stanza: main", "[{\"backup\": [{"})
  void otherOutputIsAFailure(String output) {
    assertThatThrownBy(() -> read(output)).isInstanceOf(PgBackRest.Failure.class);
  }

  private Stanza read(String output) throws IOException {
    return StanzaJson.read("main", Files.writeString(folder.resolve("info"), output), _ -> false);
  }
}
