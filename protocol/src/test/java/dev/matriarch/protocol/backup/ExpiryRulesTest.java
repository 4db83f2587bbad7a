package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A label is followed by ! if its backup is damaged, by ~ if its timeline is abandoned, and by ? if
 * it is of former data.
 */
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
    "1F? 2F! 3F!,           '',    false",
    "1F? 2F! 3F! 4F!,       3F,    false",
    "1F~ 2F! 3F! 4F!,       3F,    false",
    "1F 2F~ 3F,             '',    true"
  })
  void noGoodBackupExpiresForADamagedOne(String all, String superseded, boolean appliesRetention) {
    var rules = rules(all);

    assertThat(
            rules.superseded().stream()
                .map(it -> it.summary().label())
                .collect(Collectors.joining(" ")))
        .isEqualTo(superseded);
    assertThat(rules.appliesRetention()).isEqualTo(appliesRetention);
  }

  @ParameterizedTest
  @CsvSource({
    "1F 2F 3F,             2, 2",
    "1F 2F~ 3F,            2, 3",
    "1F 2F 3F~ 3F_4D,      2, 3",
    "1F 2F~ 2F_3D,         1, 2",
    "1F 2F! 2F_3D 4F,      2, 3",
    "1F 2F 3F~ 4F~ 5F,     2, 4",
    "1F 2F~ 3F 4F,         2, 2",
    "1F! 2F 3F~ 4F~ 5F,    3, 4",
    "1F? 2F? 3F~ 4F,       2, 3",
    "1F? 2F? 3F,           2, 2",
    "1F~ 2F,               2, 2"
  })
  void asManyGoodFullBackupsRemainAsTheRetentionSays(String all, int retention, int kept) {
    var rules = rules(all);
    var expiring =
        rules.stanza().labels().reversed().stream().filter(ExpiryRules::isFull).skip(retention);

    var keep = rules.keep(expiring.collect(Collectors.toSet()));

    assertThat(keep.filter(_ -> rules.correctsRetention()).orElse(retention)).isEqualTo(kept);
  }

  private ExpiryRules rules(String all) {
    var words = List.of(all.split(" ", -1));
    var backups = words.stream().filter(it -> !it.endsWith("?")).map(this::backup).toList();
    var labels = words.stream().map(it -> backup(it).summary().label()).toList();
    var stanza = new Stanza("main", List.of(DATA), backups, List.of(), labels);
    return new ExpiryRules(stanza, PRIMARY, backups.getLast());
  }

  private Stanza.Backup backup(String word) {
    var label = word.replaceAll("[!?~]", "");
    var summary = new BackupReport.Backup(label, label.endsWith("F") ? "full" : "diff", 1, 2);
    var segment = word.endsWith("~") ? "000000020000000000000002" : SEGMENT;
    return new Stanza.Backup(summary, DATA, segment, segment, word.endsWith("!"), 0);
  }
}
