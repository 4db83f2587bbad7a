package dev.matriarch.multijvm.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.history.Kind;
import org.junit.jupiter.api.Test;

class RowsCheckTest {
  private static Script lostAfterARetry() {
    return new Script()
        .unknown("node1", 5000, 7000, new Kind.Insert(1))
        .found("node1", 1, 8000, 8001, 1)
        .endRows("node2", 2);
  }

  @Test
  void aRetryThatFindsItsRowAcknowledgesIt() {
    assertThat(lostAfterARetry().insert("node1", 1, 0, 1, 2).judge(Mode.QUORUM).violations())
        .singleElement()
        .asString()
        .contains("{client=2}", "insert row 1: already there");
  }

  @Test
  void onlyASessionThatWasTerminatedMeanwhileExcusesTheLossOfARowThatARetryFound() {
    assertThat(lostAfterARetry().terminating(6000).broken()).isEmpty();
    assertThat(lostAfterARetry().terminating(1000).terminating(9000).broken())
        .containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
    assertThat(new Script().insert("node1", 1, 0, 9, 1).terminating(5).endRows("node2", 2).broken())
        .containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }

  @Test
  void aRetryMayFindASurvivingRowOnAReplacedPrimary() {
    var script =
        new Script()
            .unknown("node1", 0, 1, new Kind.Insert(1))
            .insert("node2", 2, 10, 11, 2)
            .found("node1", 1, 20, 21, 1)
            .endRows("node2", 2, 1L, 2L);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aRowMayExistIfOnlyItsRetryFailed() {
    var script =
        new Script()
            .unknown("node1", 0, 1, new Kind.Insert(1))
            .failed("node1", 2, 3, new Kind.Insert(1))
            .endRows("node1", 1, 1L);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aPreparedRowMustSurviveEvenIfItsCommitGotNoResponse() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .unknown("node1", 2, 3, new Kind.Insert(1))
            .endRows("node2", 2);
    assertThat(script.broken()).containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }

  @Test
  void anAsynchronousFailoverMayLoseOnlyTheSecondPhase() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node1", 1, 2, 3, 2)
            .insert("node1", 1, 4, 5, 1)
            .endRows("node2", 2, 2L);
    assertThat(script.broken(Mode.OFF)).isEmpty();
  }

  @Test
  void acknowledgedRowsThatSurviveViolateNoRule() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node2", 2, 5, 6, 2)
            .endRows("node1", 2, 1L, 2L)
            .endRows("node2", 2, 1L, 2L);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aMissingRowThatWasAcknowledgedIsFoundAndNamed() {
    var verdict =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node1", 1, 2, 3, 77)
            .endRows("node2", 2, 1L)
            .judge(Mode.QUORUM);
    assertThat(verdict.lost()).isEqualTo(1);
    assertThat(verdict.violations())
        .singleElement()
        .satisfies(it -> assertThat(it.rule()).isEqualTo(Rule.ACKNOWLEDGED_IS_KEPT))
        .asString()
        .contains("insert row 77", "node2");
  }

  @Test
  void anUnknownRowMayBeThereOrNot() {
    var script =
        new Script()
            .unknown("node1", 0, 1, new Kind.Insert(1))
            .unknown("node1", 0, 1, new Kind.Insert(2))
            .endRows("node1", 1, 2L);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aRowThatFailedAndIsThereIsFound() {
    var script = new Script().failed("node1", 0, 1, new Kind.Insert(1)).endRows("node1", 1, 1L);
    assertThat(script.broken()).containsExactly(Rule.FAILED_IS_ABSENT);
  }

  @Test
  void aRowThatWasNeverInsertedIsDetected() {
    assertThat(new Script().endRows("node1", 1, 4L).broken())
        .containsExactly(Rule.NOTHING_INVENTED);
  }

  @Test
  void aFailOverInAsynchronousModeMayLoseTheLastRows() {
    var verdict =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node1", 1, 2, 3, 2)
            .insert("node2", 2, 10, 11, 3)
            .endRows("node2", 2, 1L, 3L)
            .judge(Mode.OFF);
    assertThat(verdict.lost()).isEqualTo(1);
    assertThat(verdict.violations()).isEmpty();
  }

  @Test
  void aWholeTimelineThatEveryMemberHadIsNotLostByAFailOver() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node2", 2, 10, 11, 2)
            .insert("node2", 2, 12, 13, 3)
            .copied(2, 20)
            .insert("node1", 3, 30, 31, 4)
            .endRows("node1", 3, 1L, 4L);
    assertThat(script.broken(Mode.OFF)).containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }

  @Test
  void inAsynchronousModeRowsWrittenSinceTheLastFullReplicationMayBeLost() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .copied(1, 5)
            .insert("node1", 1, 4, 6, 2)
            .insert("node1", 1, 7_000, 7_001, 3)
            .insert("node2", 2, 7_010, 7_011, 4)
            .copied(2, 8_000)
            .endRows("node2", 2, 1L, 4L);
    var verdict = script.judge(Mode.OFF);
    assertThat(verdict.violations()).isEmpty();
    assertThat(verdict.lost()).isEqualTo(2);
  }

  @Test
  void withoutAFailOverAsynchronousModeLosesNothing() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node1", 1, 2, 3, 2)
            .endRows("node1", 1, 1L);
    assertThat(script.broken(Mode.OFF)).containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }

  @Test
  void aFailOverDoesNotTakeRowsOutOfTheMiddle() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node1", 1, 2, 3, 2)
            .insert("node2", 2, 10, 11, 3)
            .endRows("node2", 2, 2L, 3L);
    assertThat(script.broken(Mode.OFF)).containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }

  @Test
  void aFailOverDoesNotTakeRowsOfTheTimelineThatItBegan() {
    var script =
        new Script()
            .insert("node1", 1, 0, 1, 1)
            .insert("node2", 2, 10, 11, 3)
            .endRows("node2", 2, 1L);
    assertThat(script.broken(Mode.OFF)).containsExactly(Rule.ACKNOWLEDGED_IS_KEPT);
  }
}
