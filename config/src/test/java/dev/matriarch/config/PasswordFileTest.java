package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PasswordFileTest {
  @TempDir private Path folder = Path.of("");

  private SettingsResult load(String more) {
    return SettingsLoader.parse(
        """
        scope: main
        name: a
        cluster: {connect_address: '10.0.0.1:7400', members: {a: '10.0.0.1:7400'}}
        restapi:
          listen: 10.0.0.1:8008
          connect_address: 10.0.0.1:8008
          authentication: {username: admin, password_file: %1$s}
        postgresql:
          listen: 10.0.0.1:5432
          connect_address: 10.0.0.1:5432
          data_dir: /data/main
          authentication:
            superuser: {username: postgres, password_file: %1$s%2$s}
            replication: {username: replicator, password: other}
        """
            .formatted(folder.resolve("word"), more));
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "%s\n", "%s\r\n", "\uFEFF%s\r\n\r\n"})
  void onlyAByteOrderMarkAndFinalLineEndsAreRemoved(String form) throws IOException {
    var password = " 010 ${ä}'#";
    Files.writeString(folder.resolve("word"), form.replace("%s", password));

    var settings = Loading.loaded(load("")).settings();

    assertThat(settings.postgresql().orElseThrow().superuser().password()).contains(password);
    assertThat(settings.restApi().authentication().orElseThrow().password()).isEqualTo(password);
  }

  @Test
  void anUnusableFileIsRefusedWithoutShowingItsContent() throws IOException {
    var file = folder.resolve("word");
    refused("", "regular file");
    Files.writeString(file, "\n");
    refused("", "one line");
    Files.writeString(file, "hunter2\nhunter2");
    refused("", "one line");
    Files.writeString(file, "hunter2", StandardCharsets.UTF_16);
    refused("", "as UTF-8");
    Files.writeString(file, "hunter2".repeat(1000));
    refused("", "4096 bytes");
    Files.writeString(file, "hunter2");
    refused(", password: hunter2", "not both");
  }

  private void refused(String more, String advice) {
    assertThat(load(more))
        .isNotInstanceOf(SettingsResult.Loaded.class)
        .asString()
        .contains("superuser.password_file", advice)
        .doesNotContain("hunter2");
  }
}
