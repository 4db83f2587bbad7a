package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeltaRulesTest {
  @ParameterizedTest
  @CsvSource({
    "automatic, false, false, OVERWRITTEN",
    "automatic, true, false, OUTDATED OVERWRITTEN",
    "automatic, true, true, ''",
    "reinit, true, false, ''",
    "delta, false, true, OUTDATED OVERWRITTEN UNKNOWN"
  })
  void dataIsOverwrittenOnlyOnRequestOrByTheSetting(
      String cause, boolean setting, boolean wasInVain, String expected) {
    var clone =
        new Decision.Clone(
            new NodeId("a"),
            !cause.equals("automatic"),
            cause.equals("delta") ? Decision.Clone.Method.DELTA : Decision.Clone.Method.CONFIGURED,
            "test");
    var settings = new BackupSettings("main", Duration.ofDays(1), Optional.empty(), setting, false);

    var overwritten =
        Stream.of(DeltaRules.Data.values())
            .filter(it -> DeltaRules.overwrites(clone, settings, it, wasInVain))
            .map(DeltaRules.Data::name);

    assertThat(String.join(" ", overwritten.toList())).isEqualTo(expected);
  }

  @Test
  void aRequestNeedsABackup() {
    assertThat(DeltaRules.obstacle(Optional.empty()).orElseThrow()).contains("omit --delta");
  }
}
