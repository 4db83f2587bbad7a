package dev.matriarch.protocol.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.restore.RestoreRules.Timelines;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class RestoreRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final RestorePlan PLAN =
      new RestorePlan(
          "latest", "main", 1, "1F", 2, 12, 17, ".x", Map.of(), Optional.empty(), Optional.empty());

  /** Timelines 1 and 2 began at one and two o'clock. */
  private static final ClusterRecord FIRST =
      led(led(Members.healthy().view().record().orElseThrow().withHistory(List.of()), 1, 1), 2, 2)
          .withSystemIdentifier("7001");

  /** Restores at three and five o'clock, with a failover between them. */
  private static final ClusterRecord TWICE = restored(led(restored(FIRST, 13, 3), 14, 4), 25, 5);

  /** The members are at byte 1000 of timeline 3, and a segment has 64 bytes. */
  @Test
  void theWrittenWalIncludesAnIncompleteSegmentOnlyWithoutAPrimary() {
    var led = Members.healthy().view();
    var leaderless = Members.withoutPrimary().view();
    var data = new Lineage("7001", 17, 3, TimelineHistory.EMPTY, 64);

    assertThat(RestoreRules.writtenEnd(led, data, 3)).isEqualTo(15);
    assertThat(RestoreRules.writtenEnd(leaderless, data, 3)).isEqualTo(16);
    var later = new Lineage("7001", 17, 4, TimelineHistory.EMPTY, 64);
    assertThat(RestoreRules.writtenEnd(leaderless, later, 4)).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "2027-03-14 01:30Z, 1, 2, false",
    "2027-03-14 02:59:59+00, 1, 2, false",
    "2027-03-14 04:30+01, 13, 14, false",
    "2027-03-14T04:30:00.5Z, 13, 14, false",
    "2027-03-14 05:00:01 UTC, 25, 25, true",
    "Latest, 25, 25, true"
  })
  void theGenerationThatServedAtTheTargetIsFollowedToItsEnd(
      String target, int first, int last, boolean isCurrent) {
    assertThat(RestoreRules.timelines(TWICE, RestoreTarget.parse(target)))
        .contains(new Timelines(first, last, isCurrent));
  }

  @Test
  void eachGenerationIsListedFromItsBeginning() {
    assertThat(RestoreRules.generations(FIRST)).isEqualTo(Map.of(0L, new Timelines(1, 2, true)));
    assertThat(RestoreRules.generations(TWICE))
        .hasSize(3)
        .containsEntry(
            Instant.parse("2027-03-14T03:00:01Z").getEpochSecond(), new Timelines(13, 14, false));
  }

  @Test
  void aTimeBeforeTheKnownHistoryIsRefusedOnlyIfTheDataWasEverReplaced() {
    var early = RestoreTarget.parse("2027-03-14 00:30Z");
    assertThat(RestoreRules.timelines(TWICE, early)).isEmpty();
    assertThat(RestoreRules.timelines(FIRST, early)).contains(new Timelines(1, 2, true));
  }

  @Test
  void aTimeInAnEarlierGenerationIsRefusedOnceTheHistoryHasDroppedItsEnd() {
    var record = restored(FIRST, 13, 3);
    for (var count = 1; count <= ClusterRecord.HISTORY_MAX; count++) {
      record = led(record, 13 + count, 4);
    }
    assertThat(RestoreRules.timelines(record, RestoreTarget.parse("2027-03-14 02:30Z"))).isEmpty();
    assertThat(RestoreRules.timelines(record, RestoreTarget.parse("2027-03-14 04:30Z")))
        .contains(new Timelines(1, record.timeline(), true));
  }

  @ParameterizedTest
  @CsvSource({
    "2027-03-14 02:00, has no time zone",
    "yesterday, not a valid time",
    "0/123456789, an LSN like",
    "point:, 1 to 63 printable",
    "point:a\tb, 1 to 63 printable",
    "'', not a valid"
  })
  void otherTargetsAreRefused(String text, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RestoreTarget.parse(text))
        .withMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "' 0/3000148 ', 0/3000148",
    "ab/0c, AB/C",
    "'point:it''s $(x) ', 'point:it''s $(x) '"
  })
  void anLsnAndARestorePointAreTargets(String typed, String text) {
    assertThat(RestoreTarget.parse(typed).text()).isEqualTo(text);
    assertThat(RestoreTarget.parse(text)).isEqualTo(RestoreTarget.parse(typed));
  }

  @Test
  void onlyTablespacesThatHaveExistedSinceTheBackupAreSafeFromTheReplay() {
    var current = new Timelines(1, 2, true);
    var earlier = new Timelines(1, 2, false);
    assertThat(RestoreRules.tablespaceProblem(Set.of("5"), Set.of("5", "6"), current)).isEmpty();
    assertThat(RestoreRules.tablespaceProblem(Set.of(), Set.of("5"), earlier)).isEmpty();
    assertThat(RestoreRules.tablespaceProblem(Set.of("5", "7"), Set.of("5"), current)).isPresent();
    assertThat(RestoreRules.tablespaceProblem(Set.of("5"), Set.of("5"), earlier)).isPresent();
  }

  @ParameterizedTest
  @EnumSource(names = {"COPYING", "RECOVERING", "READY", "STOPPING", "REPLACING"})
  void aRestartKeepsTheConfirmationOnlyDuringTheOutage(Step step) {
    var confirmed = RestoreState.begun(PLAN, Optional.of(new RestoreState.Consent(false))).at(step);
    assertThat(confirmed.afterRestart().isRunning()).isTrue();
    assertThat(confirmed.afterRestart().consent().isPresent()).isEqualTo(step.isOutage());
  }

  @Test
  void theRestoredDataBeginsALaterTimeline() {
    assertThat(RestoreRules.newTimeline(FIRST)).isEqualTo(PLAN.newTimeline());
  }

  @Test
  void neitherCurrentDataNorThatBeforeAnUpgradeCountsAsReplaced() {
    assertThat(RestoreRules.isReplaced(TWICE, "7001", 13)).isTrue();
    assertThat(RestoreRules.isReplaced(TWICE, "7001", 25)).isFalse();
    assertThat(RestoreRules.isReplaced(TWICE, "6001", 13)).isFalse();
    assertThat(RestoreRules.isReplaced(FIRST, "7001", Generation.NONE)).isFalse();
  }

  @Test
  void theResultOfARestoreTestEndsWithItsDataOrItsRepository() {
    var backup = Optional.of(new BackupSettings("main", Duration.ZERO));
    var other = Optional.of(new BackupSettings("other", Duration.ZERO));
    var result = tested(4, Optional.of(RestoreTestRules.subject(FIRST, backup)));

    assertThat(RestoreTestRules.isOutdated(result, led(FIRST, 3, 5), backup)).isFalse();
    assertThat(RestoreTestRules.isOutdated(result, TWICE, backup)).isTrue();
    assertThat(RestoreTestRules.isOutdated(result, FIRST, other)).isTrue();
    assertThat(RestoreTestRules.isOutdated(tested(4, Optional.empty()), TWICE, backup)).isTrue();
    assertThat(RestoreTestRules.isOutdated(tested(6, Optional.empty()), TWICE, backup)).isFalse();
  }

  private static RestoreTestReport.Result tested(int hour, Optional<String> subject) {
    var end = Instant.parse("2027-03-14T0%d:00:00Z".formatted(hour)).getEpochSecond();
    return new RestoreTestReport.Result(1, "a", end, end, Optional.empty(), subject);
  }

  @ParameterizedTest
  @CsvSource({
    "COPYING,   PT30H, NOTE,    'is restoring a copy in /d.x (3.0 GB, 30 h old)'",
    "READY,     PT5M,  NOTE,    'runs a restored copy in /d.x (3.0 GB, 5 min old)'",
    "READY,     P3D,   WARNING, 'runs a restored copy in /d.x (3.0 GB, 3 days old)'",
    "FAILED,    PT5M,  WARNING, 'has the files of a failed restore in /d.x (3.0 GB, 5 min old)'"
  })
  void aRestoredCopyIsACondition(Step step, Duration age, Severity severity, String text) {
    var state = RestoreState.begun(PLAN, Optional.empty()).at(step);

    var condition = new RestoredCopy(state, "/d.x", 3L << 30, age).condition().orElseThrow();

    assertThat(condition.severity()).isEqualTo(severity);
    assertThat(condition.text()).isEqualTo(text);
  }

  private static ClusterRecord restored(ClusterRecord record, int timeline, int hour) {
    var change = new RecordChange.Replace(timeline, "7001", 17, timeline - 1, List.of(A));
    return led(change.apply(record), timeline, hour);
  }

  private static ClusterRecord led(ClusterRecord record, int timeline, int hour) {
    var reason = record.awaitsFirstLeader() ? record.generation().orElseThrow().origin() : "lost";
    var at = Optional.of("2027-03-14T0%d:00:00+00:00".formatted(hour));
    var history = new ArrayList<>(record.history());
    history.add(new HistoryEntry(timeline, timeline, Lsn.ZERO, A, at, reason));
    return record.ledBy(timeline, A, timeline).withHistory(history);
  }
}
