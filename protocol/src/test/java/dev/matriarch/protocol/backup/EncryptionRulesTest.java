package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class EncryptionRulesTest {
  private static final Optional<BackupSettings> OLD = backup("/backup", false);
  private static final Optional<BackupSettings> NEW = backup("/backup/encrypted", true);

  private static Optional<BackupSettings> backup(String path, boolean encrypted) {
    return Optional.of(
        new BackupSettings(
            "main",
            Duration.ofDays(1),
            Optional.of(new BackupSettings.Repository(path, Optional.empty(), 2, encrypted))));
  }

  private static EncryptionRules rules(Optional<String> keyOfB, boolean isUnusable) {
    return new EncryptionRules(
        new TreeMap<>(Map.of(new NodeId("a"), Optional.of("1"), new NodeId("b"), keyOfB)),
        isUnusable);
  }

  @Test
  void encryptionBeginsOnlyWithTheSameKeyOnEveryMember() {
    for (var before : List.of(OLD, Optional.<BackupSettings>empty())) {
      assertThat(rules(Optional.of("1"), false).refusal(before, NEW)).isEmpty();
      assertThat(rules(Optional.of("2"), false).refusal(before, NEW).orElseThrow())
          .contains("different backup keys (a 1, b 2)");
      assertThat(rules(Optional.empty(), false).refusal(before, NEW).orElseThrow())
          .contains("no backup key is installed on b");
    }
  }

  @Test
  void aMissingKeyBlocksNoOtherChange() {
    for (var after : List.of(NEW, OLD, Optional.<BackupSettings>empty())) {
      assertThat(rules(Optional.empty(), false).refusal(NEW, after)).isEmpty();
    }
  }

  @Test
  void aRepositoryKeepsItsEncryptionUnlessItIsUnusable() {
    var inPlace = backup("/backup", true);

    assertThat(rules(Optional.of("1"), false).refusal(OLD, inPlace).orElseThrow())
        .contains("another location");
    assertThat(rules(Optional.of("1"), false).refusal(inPlace, OLD)).isPresent();
    assertThat(rules(Optional.of("1"), true).refusal(inPlace, OLD)).isEmpty();
  }
}
