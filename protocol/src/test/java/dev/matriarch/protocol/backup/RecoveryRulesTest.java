package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Times are minutes since the epoch, and a segment is archived each minute. */
class RecoveryRulesTest {
  private static final Stanza.Database DATA = new Stanza.Database(1, "15-1", "7", "15");
  private static final String PROMOTED = " no recovery target specified\n";

  private final Archive archive = new Archive();
  private final List<Stanza.Database> databases = new ArrayList<>(List.of(DATA));
  private final List<Stanza.Backup> backups = new ArrayList<>();

  @BeforeEach
  void begin() {
    archive.add(1, "", 1, 9, 1);
    backUp("early", 1, 2, 2);
    backUp("late", 1, 7, 7);
  }

  @Test
  void failoversAfterTheLastBackupAreFollowedAcrossSkippedNumbers() {
    archive.add(2, "1 0/A000100" + PROMOTED, 10, 12, 10);
    archive.add(5, "1 0/A000100" + PROMOTED + "2 0/D000100" + PROMOTED, 13, 14, 13);

    assertThat(latest()).isEqualTo("late to " + segment(5, 14));
    assertThat(at(5)).isEqualTo("early to " + segment(5, 14));
    assertThat(at(1)).contains("The oldest backup ended at 1970-01-01T00:02:00Z");
    assertThat(at(15)).contains("ends at 1970-01-01T00:14:00Z");
  }

  @Test
  void aTimeBeforeARestoreGivesTheDataThatWasServedThen() {
    archive.add(11, "1 0/5000100 before 1970-01-01 00:05:00+00\n", 5, 6, 10);
    archive.starts.put(11, minute(10));

    assertThat(latest()).isEqualTo("early to " + segment(11, 6));
    assertThat(at(8)).isEqualTo("late to " + segment(1, 9));
  }

  @Test
  void aRestoreToATimeBeforeAFailoverLeavesTheOlderTimelineThere() {
    archive.add(2, "1 0/A000100" + PROMOTED, 10, 12, 10);
    archive.add(12, "1 0/A000100" + PROMOTED + "2 0/5000100 before 1970\n", 5, 8, 13);
    backUp("restored", 12, 6, 14);

    assertThat(latest()).isEqualTo("restored to " + segment(12, 8));
  }

  @Test
  void theOperatorDecidesAboutABranchThatNoLeaderHasRecorded() {
    archive.add(2, "1 0/5000100" + PROMOTED, 5, 5, 6);

    assertThat(latest()).contains("could not tell", "--timeline");
    assertThat(on(1)).isEqualTo("late to " + segment(1, 9));
    assertThat(on(2)).isEqualTo("early to " + segment(2, 5));
    assertThat(on(3)).contains("Its timelines are [1, 2]");
  }

  @Test
  void aTimelineWithoutItsHistoryFileIsNotPassedOver() {
    archive.add(2, "", 10, 12, 10);

    assertThat(latest()).contains("could not tell");
    archive.starts.put(2, minute(10));
    assertThat(latest()).contains("files are missing");
  }

  @Test
  void aHoleBeforeTheTargetMustBeAccepted() {
    archive.files.remove(segment(1, 7));

    assertThat(latest()).contains(segment(1, 7) + " is missing", "--stop-at-hole");
    assertThat(at(8)).contains("--stop-at-hole");
    assertThat(at(5)).isEqualTo("early to " + segment(1, 6));
    assertThat(choose(new RestoreTarget.Latest(), Optional.empty(), true))
        .isEqualTo("early to " + segment(1, 6));
  }

  @Test
  void dataFromBeforeAnUpgradeIsRecoveredOnlyByTime() {
    databases.add(new Stanza.Database(1, "17-2", "8", "17"));
    assertThat(latest()).contains("PostgreSQL 17", "--to 1970-01-01T00:09:00Z");

    backUp("upgraded", 1, 9, 20);
    assertThat(latest()).startsWith("upgraded");
    assertThat(at(9)).startsWith("late");
  }

  @Test
  void aDamagedBackupIsNamedAndChosenOnlyOnRequest() {
    var last = backups.getLast();
    backups.clear();
    backups.add(
        new Stanza.Backup(last.summary(), DATA, last.firstSegment(), last.lastSegment(), true, 1));
    var stanza = new Stanza("main", databases, backups, List.of());
    var allowing = new RecoveryRequest(new RestoreTarget.Latest(), Optional.empty(), false, true);

    assertThat(latest())
        .contains("Backup late has pages with invalid checksums", "--allow-damaged");
    assertThat(RecoveryRules.choose(stanza, _ -> archive, allowing))
        .isInstanceOf(RecoveryRules.Route.class);
  }

  private String latest() {
    return choose(new RestoreTarget.Latest(), Optional.empty(), false);
  }

  private String at(int time) {
    return choose(RestoreTarget.parse(minute(time).toString()), Optional.empty(), false);
  }

  private String on(int timeline) {
    return choose(new RestoreTarget.Latest(), Optional.of(timeline), false);
  }

  private String choose(RestoreTarget target, Optional<Integer> timeline, boolean stops) {
    var stanza = new Stanza("main", databases, backups, List.of());
    return switch (RecoveryRules.choose(
        stanza, _ -> archive, new RecoveryRequest(target, timeline, stops, false))) {
      case RecoveryRules.Refused(var reason) -> reason;
      case RecoveryRules.Route it -> it.backup().summary().label() + " to " + it.lastSegment();
    };
  }

  private void backUp(String label, int timeline, int number, long time) {
    var name = segment(timeline, number);
    backups.add(
        new Stanza.Backup(
            new BackupReport.Backup(label, "full", time * 60, time * 60),
            databases.getLast(),
            name,
            name,
            false,
            1));
  }

  private static String segment(int timeline, int number) {
    return "%08X%016X".formatted(timeline, number);
  }

  private static Instant minute(int number) {
    return Instant.ofEpochSecond(number * 60L);
  }

  private static final class Archive implements WalArchive {
    final TreeMap<String, Instant> files = new TreeMap<>();
    final TreeMap<Integer, String> histories = new TreeMap<>();
    final Map<Integer, Instant> starts = new TreeMap<>();

    void add(int timeline, String history, int first, int last, int time) {
      histories.put(timeline, history);
      IntStream.rangeClosed(first, last)
          .forEach(it -> files.put(segment(timeline, it), minute(time + it - first)));
    }

    @Override
    public NavigableSet<Integer> timelines() {
      return histories.navigableKeySet();
    }

    @Override
    public String lastSegment(int timeline) {
      return files.headMap(segment(timeline + 1, 0)).lastKey();
    }

    @Override
    public Optional<Instant> archivedAt(String file) {
      return Optional.ofNullable(files.get(file));
    }

    @Override
    public Lineage lineage(int timeline) {
      return new Lineage(
          "7", 15, timeline, TimelineHistory.parse(histories.getOrDefault(timeline, "")), 16 << 20);
    }

    @Override
    public Optional<Instant> recordedStart(int timeline) {
      return Optional.ofNullable(starts.get(timeline));
    }
  }
}
