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

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # marker | control file | awaits the backup's end | superseded | data
          NONE               | ours   | false | false | OUTDATED
          NONE               |        | false | false | UNKNOWN
          NONE               | theirs | false | false | OTHER
          NONE               | ours   | false | true  | OTHER
          DIVERGED           | ours   | false | false | UNKNOWN
          RESTORE_OVER_DATA  | ours   | true  | false | OVERWRITTEN
          RESTORE_OVER_DATA  |        | false | false | OVERWRITTEN
          RESTORE_OVER_DATA  | ours   | true  | true  | OTHER
          RESTORE_INTO_EMPTY |        | false | false | PARTIAL
          RESTORE_INTO_EMPTY | ours   | true  | true  | PARTIAL
          # An operator has put other data there.
          RESTORE_INTO_EMPTY | ours   | false | false | UNKNOWN
          RESTORE_INTO_EMPTY | theirs | true  | false | OTHER
          """)
  void theMarkerAndTheControlFileShowWhatTheDirectoryHolds(
      DeltaRules.Marker marker,
      String identifier,
      boolean awaitsBackupEnd,
      boolean isSuperseded,
      DeltaRules.Data expected) {
    var found = new DeltaRules.Found(marker, Optional.ofNullable(identifier), awaitsBackupEnd);

    assertThat(DeltaRules.data(found, Optional.of("ours"), isSuperseded)).isEqualTo(expected);
  }

  @Test
  void aRequestNeedsABackup() {
    assertThat(DeltaRules.obstacle(Optional.empty()).orElseThrow()).contains("omit --delta");
  }
}
