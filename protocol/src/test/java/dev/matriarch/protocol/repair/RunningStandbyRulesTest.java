package dev.matriarch.protocol.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.Stall;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The standby's last complete record ends at 100 on timeline 1. A cut record would end at 400, in
 * the next segment.
 */
class RunningStandbyRulesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # cut record | history file of 2 | the leader's history | repairs
          false | false | 2 from 1 at 100                  | none
          false | false | unknown                          | none
          # A cut record is awaited only if the leader is known to have all of it.
          true  | false | no fork                          | none
          true  | false | 2 from 1 at 400                  | none
          true  | false | 2 from 1 at 300                  | ABANDON
          true  | false | 2 from 1 at 100                  | ABANDON
          true  | false | unknown                          | ABANDON
          # Timeline 2 is left unless the leader is on it, descends from it, or is still before it.
          false | true  | no fork                          | none
          false | true  | 2 from 1 at 100                  | none
          false | true  | 2 from 1 at 100, 3 from 2 at 200 | none
          false | true  | 2 from 1 at 100, 3 from 1 at 100 | LEAVE
          false | true  | unknown                          | LEAVE
          # The fence for a cut record leaves timeline 2 as well.
          true  | true  | 2 from 1 at 400                  | none
          true  | true  | 2 from 1 at 100                  | LEAVE ABANDON
          # The history file shows that a cluster record without a fork is outdated.
          true  | true  | no fork                          | LEAVE ABANDON
          """)
  void aStandbyIsRepairedOnlyIfItCouldNotFollowTheLeaderOtherwise(
      boolean isCut, boolean hasTimeline2, String forks, String expected) {
    var repairs =
        RunningStandbyRules.beforeFollowing(
            Histories.end(isCut, hasTimeline2), Histories.record(forks));

    assertThat(Histories.text(repairs)).isEqualTo(expected);
  }

  @Test
  void aTimelineWithoutARecordRequiresARestartBeforeAVoteButACutRecordDoesNot() {
    assertThat(RunningStandbyRules.needsRestart(Histories.end(false, true))).isTrue();
    assertThat(RunningStandbyRules.needsRestart(Histories.end(true, false))).isFalse();
  }

  @Test
  void theScanIsSkippedOnlyIfTheStandbyIsKnownToBeOnTheLeadersTimeline() {
    var replayed = Optional.of(new Position(1, new Lsn(100)));
    var same = Histories.record("no fork");
    var later = Histories.record("2 from 1 at 100");

    assertThat(RunningStandbyRules.followsWithoutScan(replayed, same)).isTrue();
    assertThat(RunningStandbyRules.followsWithoutScan(replayed, later)).isFalse();
    assertThat(RunningStandbyRules.followsWithoutScan(replayed, Optional.empty())).isFalse();
    assertThat(RunningStandbyRules.followsWithoutScan(Optional.empty(), same)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, true"})
  void aCutRecordIsAbandonedBeforeAFetchOnlyOfALaterTimeline(int timeline, boolean expected) {
    var own = new Position(1, new Lsn(100));
    var until = new Position(timeline, new Lsn(500));

    assertThat(RunningStandbyRules.abandonsRecordBeforeFetch(own, until)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # comparison | obstacle | has an upstream | stalled for ms | checked again
          FOLLOW |             | true  | 2000 | true
          FOLLOW |             | true  |      | true
          FOLLOW |             | true  | 1999 | false
          FOLLOW |             | false | 2000 | false
          FOLLOW | missing WAL | true  | 2000 | false
          REWIND |             | true  | 2000 | false
          """)
  void aStandbyThatCouldFollowButDoesNotAdvanceIsCheckedAgain(
      Rejoin rejoin, String obstacle, boolean hasUpstream, Long stalledMillis, boolean expected) {
    var now = Duration.ofHours(1);
    var compared =
        new OperationResult.Learned.WalCompared(
            rejoin,
            new OperationResult.Against(Histories.LEADER, 1),
            Optional.ofNullable(obstacle));
    var stall =
        Optional.ofNullable(stalledMillis)
            .map(
                it -> new Stall(now.minusMillis(it), Lsn.ZERO, Optional.empty(), Optional.empty()));

    assertThat(RunningStandbyRules.checksAgain(compared, hasUpstream, stall, now))
        .isEqualTo(expected);
  }
}
