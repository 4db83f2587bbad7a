package dev.matriarch.protocol.backup;

import static dev.matriarch.protocol.backup.ArchiveInMemory.minute;
import static dev.matriarch.protocol.backup.ArchiveInMemory.segment;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Times are minutes since the epoch, and a segment is archived each minute. */
class RecoveryRulesTest {
  private static final Stanza.Database DATA = new Stanza.Database(1, "15-1", "7", "15");
  private static final String PROMOTED = " no recovery target specified\n";

  private final ArchiveInMemory archive = new ArchiveInMemory();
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
    assertThat(RecoveryRules.choose(stanza, archive::as, allowing))
        .isInstanceOf(RecoveryRules.Route.class);
  }

  @Test
  void anLsnNeedsABackupThatEndsBeforeItAlsoOnAnEarlierTimeline() {
    archive.add(2, "1 0/A000100" + PROMOTED, 10, 12, 10);

    assertThat(to("0/7000100", 2)).isEqualTo("early to " + segment(2, 12));
    assertThat(to("0/8000028", 2)).isEqualTo("late to " + segment(2, 12));
    assertThat(to("0/D000000", 2)).startsWith("late");
    assertThat(to("0/D000028", 2)).contains("ends at 0/D000000, before 0/D000028");
    assertThat(to("FFFFFFFF/0", 2)).contains("ends at 0/D000000");
    assertThat(to("0/2000100", 2)).contains("no good backup");

    archive.files.remove(segment(1, 5));
    assertThat(to("0/4000100", 2)).isEqualTo("early to " + segment(1, 4));
    assertThat(to("0/6000100", 2)).contains(segment(1, 5) + " is missing");
    assertThat(to("0/8000100", 2)).startsWith("late");
  }

  @Test
  void theLastRestorePointOfANameIsFoundAlsoBeforeTheNewestBackup() {
    archive.points.putAll(
        Map.of(
            Lsn.parse("0/1000100"),
            "old",
            Lsn.parse("0/3000100"),
            "p",
            Lsn.parse("0/4000100"),
            "p"));

    assertThat(withHistory("point:p", 1, Optional.empty()))
        .isInstanceOfSatisfying(
            RecoveryRules.Route.class, it -> assertThat(it.target().text()).isEqualTo("0/4000100"));
    assertThat(to("point:p", 1)).startsWith("early");
    assertThat(to("point:old", 1))
        .contains("no restore point \"old\" after the oldest good backup");
    archive.files.remove(segment(1, 3));
    assertThat(to("point:p", 1)).contains(segment(1, 3) + " is missing");
  }

  @Test
  void aRestorePointIsNotChosenWhileMissingWalMayHaveALaterOne() {
    archive.points.put(Lsn.parse("0/4000100"), "p");

    assertThat(text(withWritten("point:p", 10))).startsWith("early");
    assertThat(text(withWritten("point:p", 11)))
        .contains("at 0/4000100", segment(1, 10) + " is not archived", "--stop-at-hole");
    archive.files.remove(segment(1, 6));
    assertThat(to("point:p", 1)).contains(segment(1, 6) + " is not archived");
    assertThat(choose(RestoreTarget.parse("point:p"), Optional.empty(), true)).startsWith("early");
  }

  @Test
  void theEndOfTheArchiveIsNoTargetWhileAStandbyHasLaterWal() {
    var time = minute(8).toString();
    var complete = (RecoveryRules.Route) withWritten(time, 10);
    var behind = (RecoveryRules.Route) withWritten(time, 11);

    assertThat(complete.wal().shortfall(complete.target(), segment(1, 10))).isEmpty();
    assertThat(behind.wal().shortfall(behind.target(), segment(1, 10)).orElseThrow().reason())
        .contains("has written WAL after " + segment(1, 9));
    assertThat(text(withWritten("latest", 11))).startsWith("late");
  }

  @Test
  void eachAncestorEndsWhereTheHistoryLeavesIt() {
    archive.add(12, "1 0/A000100 a\n2 0/B000100 b\n3 0/5000100 c\n", 5, 8, 13);

    assertThat(((RecoveryRules.Route) withHistory("latest", 12, Optional.empty())).wal().forks())
        .isEqualTo(
            Map.of(
                1, Lsn.parse("0/5000100"), 2, Lsn.parse("0/5000100"), 3, Lsn.parse("0/5000100")));
  }

  @Test
  void aBackupOnAnAbandonedBranchIsPassedOver() {
    archive.add(2, "1 0/5000100" + PROMOTED, 5, 9, 10);

    assertThat(text(withHistory("latest", 2, Optional.empty())))
        .isEqualTo("early to " + segment(2, 9));
  }

  @Test
  void aTimeBeforeAnUpgradeNamesTheCommandThatRecoversIt() {
    var former = new Stanza.Database(1, "14-1", "6", "14");
    databases.add(former);
    backUp("former", 1, 1, 0);

    assertThat(text(withHistory(minute(1).toString(), 1, Optional.empty())))
        .contains("backup former", "PostgreSQL 14", "init --from-backup --to '1970-01-01");
  }

  @Test
  void theClockOfTheRepositoryMayLagWhileAPrimaryArchives() {
    var target = minute(9).plusSeconds(30).toString();

    assertThat(to(target, 1)).contains("ends at");
    assertThat(text(withHistory(target, 1, Optional.of(segment(1, 10))))).startsWith("late");
  }

  @Test
  void theEndOfTheArchiveIsNoTargetWhileAPrimaryHasLaterWal() {
    var route =
        (RecoveryRules.Route) withHistory(minute(8).toString(), 1, Optional.of(segment(1, 10)));

    assertThat(route.wal().shortfall(route.target(), segment(1, 10)).orElseThrow().reason())
        .contains("has not archived");
  }

  @Test
  void aStandbyIsNotBuiltAcrossAHoleThatOnlyTheLeadersWalCovers() {
    archive.files.remove(segment(1, 8));

    assertThat(forStandby("0/7000000")).contains("lacks " + segment(1, 8));
  }

  @Test
  void aStandbyNeedsTheArchiveOnlyUpToTheLeadersWal() {
    archive.files.remove(segment(1, 8));
    archive.files.remove(segment(1, 9));

    assertThat(forStandby("0/8000000")).startsWith("late");
    assertThat(forStandby("0/9000000")).contains("lacks " + segment(1, 8));
  }

  @Test
  void aReplayMustReadAllThatThePlanHasFound() {
    var route =
        (RecoveryRules.Route)
            withHistory(minute(5).plusSeconds(30).toString(), 1, Optional.empty());
    var wal = route.wal();

    assertThat(wal.shortfall(route.target(), segment(1, 10))).isEmpty();
    assertThat(wal.shortfall(route.target(), segment(1, 9)).orElseThrow().reason())
        .contains("ended early", segment(1, 9));
    assertThat(List.of(2, 4, 7))
        .map(it -> wal.fraction(segment(1, it)))
        .containsExactly(0.0, 0.4, 1.0);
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
    return text(
        RecoveryRules.choose(
            stanza, archive::as, new RecoveryRequest(target, timeline, stops, false)));
  }

  private RecoveryRules.Choice withHistory(
      String target, int timeline, Optional<String> firstUnarchived) {
    var stanza = new Stanza("main", databases, backups, List.of());
    return RecoveryRules.choose(
        new ArchiveCoverage(stanza, archive, archive.lineage(timeline), timeline, firstUnarchived),
        new RecoveryRequest(RestoreTarget.parse(target), Optional.empty(), false, false));
  }

  /** Without a primary. */
  private RecoveryRules.Choice withWritten(String target, long writtenEnd) {
    var stanza = new Stanza("main", databases, backups, List.of());
    return RecoveryRules.choose(
        new ArchiveCoverage(stanza, archive, archive.lineage(1), 1, Optional.empty(), writtenEnd),
        new RecoveryRequest(RestoreTarget.parse(target), Optional.empty(), false, false));
  }

  /** Both ways to plan must agree. */
  private String to(String target, int timeline) {
    var text = text(withHistory(target, timeline, Optional.empty()));
    assertThat(choose(RestoreTarget.parse(target), Optional.empty(), false)).isEqualTo(text);
    return text;
  }

  private String forStandby(String streamedFrom) {
    var stanza = new Stanza("main", databases, backups, List.of());
    return text(
        RecoveryRules.forStandby(stanza, archive, archive.lineage(1), Lsn.parse(streamedFrom)));
  }

  private static String text(RecoveryRules.Choice choice) {
    return switch (choice) {
      case RecoveryRules.Refused it -> it.text(RecoveryRules.Refused.STOP_AT_HOLE);
      case RecoveryRules.Route it ->
          it.backup().summary().label() + " to " + it.wal().lastSegment();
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
}
