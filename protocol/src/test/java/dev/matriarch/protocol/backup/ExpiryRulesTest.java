package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A label is followed by ! if its backup is damaged, and by ? if it is of former data. */
class ExpiryRulesTest {
  private static final Stanza.Database DATA = new Stanza.Database(1, "17-2", "7", "17");
  private static final Lineage PRIMARY = new Lineage("7", 17, 1, TimelineHistory.EMPTY, 16 << 20);
  private static final String SEGMENT = "000000010000000000000002";

  @ParameterizedTest
  @CsvSource({
    "1F 2F 3F,              '',    true",
    "1F 2F!,                '',    false",
    "1F 2F! 2F_3D! 4F!,     2F,    false",
    "1F 2F! 3F! 4F,         2F 3F, true",
    "1F 2F! 2F_3D,          '',    true",
    "1F 2F! 2F_3D 4F!,      '',    false",
    "1F! 2F! 3F!,           '',    true",
    "1F! 2F 3F!,            '',    false",
    "1F? 2F! 3F!,           '',    false"
  })
  void noGoodBackupExpiresForADamagedOne(String all, String superseded, boolean appliesRetention) {
    var words = List.of(all.split(" ", -1));
    var backups = words.stream().filter(it -> !it.endsWith("?")).map(this::backup).toList();
    var labels = words.stream().map(it -> backup(it).summary().label()).toList();
    var stanza = new Stanza("main", List.of(DATA), backups, List.of(), labels);

    var rules = new ExpiryRules(stanza, PRIMARY, backups.getLast());

    assertThat(
            rules.superseded().stream()
                .map(it -> it.summary().label())
                .collect(Collectors.joining(" ")))
        .isEqualTo(superseded);
    assertThat(rules.appliesRetention()).isEqualTo(appliesRetention);
  }

  private Stanza.Backup backup(String word) {
    var label = word.replaceAll("[!?]", "");
    var summary = new BackupReport.Backup(label, label.endsWith("F") ? "full" : "diff", 1, 2);
    return new Stanza.Backup(summary, DATA, SEGMENT, SEGMENT, word.endsWith("!"), 0);
  }
}
