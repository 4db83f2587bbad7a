package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StanzaMismatchTest {
  private static final Lineage PRIMARY = new Lineage("71", 17, 1, TimelineHistory.EMPTY, 16 << 20);

  @ParameterizedTest
  @CsvSource({
    "15, 70, true",
    "18, 70, true",
    "15, etcd, true",
    "15, 69, false",
    "17, 69, false",
    "17, 70, false",
    "17, etcd, false"
  })
  void backupsAreGivenUpOnlyAfterAnUpgradeOrAConfirmation(
      String major, String former, boolean isUpgrade) {
    var database = new Stanza.Database(1, major + "-1", "70", major);
    var stanza = new Stanza("main", List.of(database), List.of(), List.of(), List.of("1F", "2F"));
    var known = Optional.of(List.of(former)).filter(_ -> !former.equals("etcd"));

    var mismatch = StanzaMismatch.of(stanza, PRIMARY, known).orElseThrow();

    assertThat(mismatch.advice()).contains("Loss of all hosts");
    assertThat(mismatch.advice().contains("--stanza-upgrade")).isEqualTo(isUpgrade);
    assertThat(mismatch.refusal(new BackupRequest(Optional.empty(), false))).isPresent();
    assertThat(mismatch.refusal(new BackupRequest(Optional.empty(), true)).isEmpty())
        .isEqualTo(isUpgrade);
    assertThat(mismatch.refusal(abandoning("1F")).isEmpty()).isEqualTo(isUpgrade);
    assertThat(mismatch.refusal(abandoning("2F"))).isEmpty();
  }

  private static BackupRequest abandoning(String label) {
    return new BackupRequest(Optional.empty(), true, Optional.empty(), Optional.of(label));
  }
}
