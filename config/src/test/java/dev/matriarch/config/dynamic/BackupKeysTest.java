package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupKeysTest {
  @Test
  void theStanzaTurnsItOn() {
    assertThat(DynamicSettingsReader.read(Map.of()).settings().backup()).isEmpty();
    assertThat(read(Map.of("stanza", "main")).settings().backup())
        .contains(new BackupSettings("main", Duration.ofHours(36)));
    assertThat(read(Map.of("stanza", "db-1.eu", "max_age", "8d")).settings().backup())
        .contains(new BackupSettings("db-1.eu", Duration.ofDays(8)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "..", "a/b", "--config=x", "a b", "a\nb", "$(id)"})
  void aStanzaIsAPlainName(String name) {
    assertThat(read(Map.of("stanza", name)).settings().backup()).isEmpty();
    assertThat(mistakes(Map.of("stanza", name)))
        .containsExactly("backup.stanza is not a valid stanza name");
  }

  @Test
  void otherKeysAreRefused() {
    assertThat(mistakes(Map.of("max_age", "2d")))
        .containsExactly("backup is not accepted: it needs stanza");
    assertThat(mistakes(Map.of("stanza", "main", "config", "/tmp/x")))
        .containsExactly("backup.config is not a known key and has no effect. Remove it.");
  }

  private static DynamicSettingsReader.Reading read(Map<String, Object> section) {
    return DynamicSettingsReader.read(Map.of("backup", section));
  }

  private static List<String> mistakes(Map<String, Object> section) {
    return SettingsReview.mistakes(Map.of(), Map.of("backup", section));
  }
}
