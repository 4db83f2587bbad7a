package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormatRulesTest {
  @ParameterizedTest
  @CsvSource({
    "2.60.0 2.54.2,  '',            BLOCKS",
    "2.60.0 2.54.1,  '',            BUNDLED",
    "2.60.0 unknown, '',            BUNDLED",
    "2.39,           '',            BUNDLED",
    "2.60.0 2.38,    '',            PLAIN",
    "2.60.0,         PLAIN PLAIN,   PLAIN",
    "2.60.0,         BUNDLED PLAIN, BLOCKS",
    "2.60.0 2.45,    BLOCKS,        BUNDLED"
  })
  void theFormatSuitsTheRepositoryAndAllMembers(String versions, String stored, BackupFormat next) {
    var formats =
        Stream.of(stored.split(" ", -1)).filter(it -> !it.isEmpty()).map(BackupFormat::valueOf);
    assertThat(members(versions).next(formats.toList())).isEqualTo(next);
  }

  @Test
  void aMemberThatCannotRestoreABackupIsNamed() {
    var members = members("2.60.0 2.45 unknown");

    assertThat(members.problem("1F", BackupFormat.BUNDLED)).isEmpty();
    assertThat(members.problem("1F", BackupFormat.BLOCKS))
        .contains(
            "has a last good backup, 1F, that node1 (pgBackRest 2.45) cannot restore: block"
                + " incremental backup requires 2.46. Upgrade pgBackRest there");
  }

  private static FormatRules members(String versions) {
    var rules = FormatRules.of(List.of());
    for (var version : versions.split(" ", -1)) {
      var name = new NodeId("node" + rules.versions().size());
      rules = rules.with(name, PgBackRestVersion.parse(version));
    }
    return rules;
  }
}
