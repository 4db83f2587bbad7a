package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BackupRulesTest {
  private static final Stanza.Database OURS = new Stanza.Database(1, "17-1", "71", "17");

  /** Timeline 1 ends within segment 0/FE, and 2 with segment 1/01. The number 3 was skipped. */
  private static final Lineage PRIMARY =
      new Lineage("71", 17, 4, TimelineHistory.parse("1 0/FE000100\n2 1/2000000\n"), 16 << 20);

  private static final List<String> ARCHIVE =
      List.of(
          segment(1, 0xFC),
          segment(1, 0xFD),
          segment(2, 0xFE),
          segment(2, 0xFF),
          segment(2, 0x100),
          segment(2, 0x101),
          segment(4, 0x102),
          segment(4, 0x103),
          "00000002.history",
          "00000003.history",
          "00000004.history");

  private static final Stanza.Backup FIRST = backup(1, 0xFC, 0xFD);
  private static final ArchiveBacklog NONE = new ArchiveBacklog(segment(4, 0x104), List.of());

  @Test
  void theLastGoodBackupIsTheNewestOnTheHistory() {
    var newest = backup(2, 0x100, 0x101);

    assertThat(lastGood(newest, FIRST)).contains(newest);
    assertThat(lastGood(FIRST, backup(4, 0x102, 0x102), newest)).contains(backup(4, 0x102, 0x102));
    assertThat(lastGood()).isEmpty();
  }

  @Test
  void theRecentBackupsAreTheGoodOnesNewestFirst() {
    var newest = backup(2, 0x100, 0x101);
    var abandoned = backup(3, 0x102, 0x102);
    var stanza = new Stanza("main", List.of(OURS), List.of(FIRST, newest, abandoned), List.of());

    assertThat(BackupRules.recent(stanza, PRIMARY))
        .containsExactly(newest.summary(), FIRST.summary());
  }

  @Test
  void theFirstBackupIsTakenOnlyIfAReadableStanzaOfThisDataHasNone() {
    var damaged =
        new Stanza.Backup(
            FIRST.summary(), OURS, FIRST.firstSegment(), FIRST.lastSegment(), true, 0);

    assertThat(firstType(List.of())).contains("full");
    assertThat(firstType(List.of(OURS))).contains("full");
    assertThat(firstType(List.of(OURS), backup(3, 0x102, 0x102))).contains("diff");
    assertThat(firstType(List.of(OURS), FIRST)).isEmpty();
    assertThat(firstType(List.of(OURS), damaged)).isEmpty();
    assertThat(firstType(List.of(new Stanza.Database(1, "17-1", "72", "17")))).isEmpty();
    assertThat(FirstBackup.of(new Stanza("main", List.of(), List.of(), List.of("denied")), PRIMARY))
        .isEmpty();
  }

  @Test
  void aRequestJoinsTheFirstBackupUnlessItAsksForMore() {
    var full = new BackupRequest(Optional.of("full"), false);
    var diff = new BackupRequest(Optional.of("diff"), false);
    var second = new BackupRequest(Optional.empty(), false, Optional.of(2), Optional.empty());

    assertThat(List.of(full, diff, second))
        .map(it -> FirstBackup.fulfills(full, it))
        .containsExactly(true, true, false);
    assertThat(FirstBackup.fulfills(diff, full)).isFalse();
  }

  @Test
  void aBackupIsFullIfItWouldBuildOnAnAbandonedOneBesideAGoodOne() {
    var abandoned = backup(3, 0x102, 0x102);
    var good = backup(4, 0x103, 0x103);

    assertThat(madeFull()).isEmpty();
    assertThat(madeFull(abandoned)).isEmpty();
    assertThat(madeFull(FIRST, abandoned)).containsExactly("diff", "incr");
    assertThat(madeFull(FIRST, abandoned, incremental(good))).containsExactly("diff", "incr");
    assertThat(madeFull(FIRST, incremental(abandoned))).containsExactly("incr");
    assertThat(madeFull(FIRST, incremental(abandoned), incremental(good))).isEmpty();
    assertThat(madeFull(abandoned, good)).isEmpty();
  }

  private static List<String> madeFull(Stanza.Backup... backups) {
    var stanza = new Stanza("main", List.of(OURS), List.of(backups), List.of());
    return BackupRequest.TYPES.stream()
        .filter(
            it -> BackupRules.needsFull(stanza, PRIMARY, new BackupRequest(Optional.of(it), false)))
        .toList();
  }

  private static Stanza.Backup incremental(Stanza.Backup at) {
    var summary = new BackupReport.Backup("label", "incr", 1, 2);
    return new Stanza.Backup(summary, OURS, at.firstSegment(), at.lastSegment(), false, 0);
  }

  private static Optional<String> firstType(
      List<Stanza.Database> databases, Stanza.Backup... backups) {
    return FirstBackup.of(new Stanza("main", databases, List.of(backups), List.of()), PRIMARY)
        .flatMap(BackupRequest::type);
  }

  @Test
  void aBackupOfAnAbandonedBranchIsNotGood() {
    assertThat(lastGood(FIRST, backup(1, 0xFD, 0xFE))).contains(FIRST);
    assertThat(lastGood(FIRST, backup(2, 0x101, 0x102))).contains(FIRST);
    assertThat(lastGood(FIRST, backup(3, 0x102, 0x102))).contains(FIRST);
    assertThat(lastGood(FIRST, backup(5, 0x103, 0x103))).contains(FIRST);
  }

  @Test
  void aBackupWithErrorsOrOfOtherDataIsNotGood() {
    var at = segment(4, 0x103);
    var otherCluster = new Stanza.Database(2, "17-1", "72", "17");
    var otherMajor = new Stanza.Database(3, "16-1", "71", "16");

    assertThat(
            lastGood(
                FIRST,
                new Stanza.Backup(FIRST.summary(), OURS, at, at, true, 0),
                new Stanza.Backup(FIRST.summary(), otherCluster, at, at, false, 0),
                new Stanza.Backup(FIRST.summary(), otherMajor, at, at, false, 0)))
        .contains(FIRST);
  }

  @Test
  void everyFileOnTheWayToThePrimaryIsNeeded() {
    assertThat(hole(FIRST, NONE)).isEmpty();
    for (var file : ARCHIVE) {
      assertThat(hole(FIRST, NONE, file)).contains(file);
    }
  }

  @Test
  void aNewerBackupHealsAHole() {
    assertThat(hole(backup(4, 0x102, 0x102), NONE, segment(2, 0x101), "00000003.history"))
        .isEmpty();
  }

  @Test
  void walThatAwaitsArchivingIsNoHole() {
    var backlog = new ArchiveBacklog(segment(2, 0x101), List.of("00000003.history"));

    assertThat(hole(FIRST, backlog, segment(2, 0x101), segment(4, 0x102), "00000003.history"))
        .isEmpty();
    assertThat(hole(FIRST, backlog, segment(2, 0x100))).contains(segment(2, 0x100));
  }

  @Test
  void segmentsOfLaterTimelinesWaitBehindOneOfAnAbandonedBranch() {
    var backlog = new ArchiveBacklog(segment(1, 0x100), List.of());

    assertThat(hole(FIRST, backlog, segment(2, 0xFE))).isEmpty();
  }

  @Test
  void theSegmentSizeDeterminesTheNames() {
    var primary = new Lineage("71", 17, 1, TimelineHistory.EMPTY, 1 << 30);

    assertThat(primary.segment(primary.number("000000010000000200000003") + 1))
        .isEqualTo("000000010000000300000000");
  }

  @Test
  void aStanzaThatCannotBeUsedSaysWhy() {
    var other = new Stanza.Database(2, "15-1", "70", "15");

    assertThat(problem(List.of(OURS))).isEmpty();
    assertThat(problem(List.of()).orElseThrow()).endsWith("pgbackrest --stanza=main stanza-create");
    assertThat(problem(List.of(), "repo1: denied")).contains("repo1: denied");
    assertThat(problem(List.of(OURS), "repo2: denied")).contains("repo2: denied");
    assertThat(problem(List.of(OURS, other)).orElseThrow())
        .contains("PostgreSQL 15 with system identifier 70", "PostgreSQL 17 with 71")
        .endsWith("matriarch backup --stanza-upgrade");
  }

  @Test
  void eachRepositoryNeedsItsOwnBackupAndArchive() {
    var second = new Stanza.Database(2, "17-1", "71", "17");
    var third = new Stanza.Database(3, "17-1", "71", "17");
    var older =
        new Stanza.Backup(
            FIRST.summary(), third, FIRST.firstSegment(), FIRST.firstSegment(), false, 0);
    var stanza = new Stanza("main", List.of(OURS, second, third), List.of(FIRST, older), List.of());
    var others = BackupRules.others(stanza, PRIMARY, FIRST, _ -> Optional.of("X"));
    var repository =
        new BackupReport.Repository(
            Optional.of(FIRST.summary()), Optional.empty(), Optional.empty(), Optional.of(others));
    var report = new BackupReport(Optional.of(repository), Optional.empty(), Optional.empty());
    var settings = new BackupSettings("main", Duration.ofSeconds(10));

    assertThat(BackupText.problems(report, settings, Instant.EPOCH))
        .containsExactly(
            "has no good backup in repo2. Run: matriarch backup --repo 2",
            "found a hole in the WAL archive: X is missing in repo3. Run: matriarch backup --repo"
                + " 3");
    assertThat(BackupText.problems(report, settings, Instant.ofEpochSecond(60)))
        .anyMatch(it -> it.contains("backup.max_age in repo3"));
  }

  private static Optional<String> problem(List<Stanza.Database> databases, String... errors) {
    var stanza = new Stanza("main", databases, List.of(), List.of(errors));
    return BackupRules.problem(stanza, StanzaMismatch.of(stanza, PRIMARY, Optional.empty()));
  }

  private static Optional<Stanza.Backup> lastGood(Stanza.Backup... backups) {
    return BackupRules.lastGood(
        new Stanza("main", List.of(OURS), List.of(backups), List.of()), PRIMARY);
  }

  @Test
  void aHoleSplitsWhatCanBeRestored() {
    var oldest = backup(1, 0xFC, 0xFC);
    var abandoned = backup(1, 0xFE, 0xFF);
    var broken = backup(2, 0xFF, 0x100);
    var newest = backup(2, 0x101, 0x101);
    var stanza =
        new Stanza("main", List.of(OURS), List.of(oldest, abandoned, broken, newest), List.of());
    var end = Optional.of(segment(4, 0x104));

    assertThat(coverage(stanza, end, "").spans())
        .containsExactly(new ArchiveCoverage.Span(oldest, 0x104, Optional.empty()));
    var split = coverage(stanza, end, segment(2, 0x100));
    assertThat(split.spans())
        .containsExactly(
            new ArchiveCoverage.Span(oldest, 0x100, Optional.of(segment(2, 0x100))),
            new ArchiveCoverage.Span(newest, 0x104, Optional.empty()));
    assertThat(stanza.backups())
        .map(it -> split.status(it).name())
        .containsExactly("GOOD", "ABANDONED_TIMELINE", "WAL_MISSING", "GOOD");
    assertThat(coverage(stanza, end, segment(4, 0x103)).spans().getLast().hole())
        .contains(segment(4, 0x103));
    assertThat(coverage(stanza, Optional.empty(), segment(4, 0x102)).spans().getLast().hole())
        .contains(segment(4, 0x102));
  }

  private static ArchiveCoverage coverage(
      Stanza stanza, Optional<String> firstUnarchived, String missing) {
    return new ArchiveCoverage(stanza, archive(missing), PRIMARY, 4, firstUnarchived);
  }

  private static Optional<String> hole(
      Stanza.Backup backup, ArchiveBacklog backlog, String... missing) {
    return BackupRules.hole(backup, PRIMARY, backlog, archive(missing));
  }

  private static WalArchive archive(String... missing) {
    return ArchiveInMemory.of(ARCHIVE.stream().filter(it -> !List.of(missing).contains(it)));
  }

  private static Stanza.Backup backup(int timeline, int first, int last) {
    return new Stanza.Backup(
        new BackupReport.Backup("label", "full", 1, 2),
        OURS,
        segment(timeline, first),
        segment(timeline, last),
        false,
        0);
  }

  private static String segment(int timeline, int number) {
    return "%08X%08X%08X".formatted(timeline, number >> 8, number & 0xFF);
  }
}
