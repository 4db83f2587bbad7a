package dev.matriarch.multijvm.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.history.Kind;
import org.junit.jupiter.api.Test;

/** The checks for violations that only reads can reveal. */
class ReadChecksTest {

  @Test
  void aReplicaThatIsBehindAndAdvancesIsAsPromised() {
    var script =
        new Script()
            .look("node2", 100, 1, true, 0, 1, 5)
            .look("node3", 100, 1, true, 2, 3, 4)
            .look("node2", 100, 1, true, 4, 5, 5)
            .look("node2", 100, 2, false, 6, 7, 9);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aReplicaThatGoesBackInOneLifeIsFound() {
    var verdict =
        new Script()
            .look("node2", 100, 1, true, 0, 1, 5)
            .look("node2", 100, 1, true, 2, 3, 6)
            .look("node2", 100, 2, true, 4, 5, 5)
            .judge(Mode.OFF);
    assertThat(verdict.violations())
        .singleElement()
        .satisfies(it -> assertThat(it.rule()).isEqualTo(Rule.READS_ADVANCE))
        .asString()
        .contains("went back on node2", "it is 6", "it is 5");
  }

  @Test
  void readsThatOverlapMayBeAnsweredInEitherOrder() {
    var script =
        new Script().look("node2", 100, 1, true, 0, 5, 6).look("node2", 100, 1, true, 2, 3, 5);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aRewoundOrReinitializedNodeMayShowOlderData() {
    var script =
        new Script()
            .look("node2", 100, 1, false, 0, 1, 6)
            .look("node2", 200, 2, true, 4, 5, 5)
            .look("node2", 200, 2, false, 6, 7, 5);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aRestartedReplicaMayShowOlderData() {
    var script =
        new Script().look("node2", 100, 1, true, 0, 1, 6).look("node2", 200, 1, true, 4, 5, 5);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aPrimaryThatRecoversOnItsTimelineHasAllThatItHadShown() {
    var script =
        new Script().look("node1", 100, 1, false, 0, 1, 6).look("node1", 200, 1, false, 4, 5, 5);
    assertThat(script.broken()).containsExactly(Rule.READS_ADVANCE);
  }

  private static Script replaced() {
    return new Script().insert("node1", 1, 0, 10, 1).insert("node2", 2, 90, 100, 2);
  }

  /** Adds a read every 200 ms. */
  private static void answers(Script script, String node, long from, long until) {
    for (var moment = from; moment <= until; moment += 200) {
      script.look(node, 100, 1, false, moment, moment + 1, 0);
    }
  }

  @Test
  void anOldPrimaryMayAnswerReadersForALittleWhile() {
    var script = replaced();
    answers(script, "node1", 0, 1900);
    var verdict = script.judge(Mode.QUORUM);
    assertThat(verdict.violations()).isEmpty();
  }

  @Test
  void anOldPrimaryThatKeepsAnsweringIsDetected() {
    var script = replaced();
    answers(script, "node1", 0, 3000);
    assertThat(script.broken()).containsExactly(Rule.OLD_PRIMARY_FALLS_SILENT);
  }

  @Test
  void anOldPrimaryThatIsFoundByReadersOfRegistersIsFoundToo() {
    var script = replaced();
    for (var moment = 200; moment <= 3000; moment += 200) {
      script.read("node1", 1, moment, moment + 1, 0, false);
    }
    assertThat(script.broken()).containsExactly(Rule.OLD_PRIMARY_FALLS_SILENT);
  }

  @Test
  void gapsDoNotRestartTheTimeOfAnOldPrimary() {
    var script = replaced();
    answers(script, "node1", 0, 1400);
    answers(script, "node1", 3000, 4400);
    assertThat(script.broken()).containsExactly(Rule.OLD_PRIMARY_FALLS_SILENT);
  }

  /** The first primary shows the count 6 in the given life, and its successor shows 5. */
  private static Script undone(long life, long lastRead) {
    return new Script()
        .look("node1", 100, 1, false, 0, 1, 5)
        .insert("node1", 1, 10, 20, 1)
        .look("node1", life, 1, false, 100, 101, 6)
        .look("node1", life, 1, false, lastRead, lastRead + 1, 6)
        .look("node2", 300, 2, false, 5000, 5001, 5);
  }

  @Test
  void aCountThatWasReadOnASynchronousPrimaryMustSurvive() {
    assertThat(undone(100, 2000).broken()).containsExactly(Rule.READ_IS_KEPT);
    assertThat(undone(100, 2000).broken(Mode.OFF)).isEmpty();
  }

  @Test
  void aCountThatWasReadAfterARestartOrDuringAShutdownMustSurvive() {
    assertThat(undone(200, 2000).broken()).as("restart").containsExactly(Rule.READ_IS_KEPT);
    assertThat(undone(100, 200).broken()).as("shutdown").containsExactly(Rule.READ_IS_KEPT);
  }

  @Test
  void aCountThatWasReadAfterATerminationOrAPromotionMayBeLost() {
    assertThat(undone(100, 2000).terminating(50).broken()).isEmpty();
    var promoted =
        new Script().look("node2", 100, 2, false, 0, 1, 6).look("node3", 200, 3, false, 50, 51, 5);
    assertThat(promoted.broken()).isEmpty();
  }

  @Test
  void aRegisterThatWasReadOnASynchronousPrimaryMustSurvive() {
    var script =
        new Script()
            .look("node1", 100, 1, false, 0, 1, 0)
            .write("node1", 1, 10, 20, 7)
            .unknown("node1", 30, 40, new Kind.RegisterWrite(1, 8))
            .read("node1", 1, 50, 60, 8, false)
            .look("node1", 100, 1, false, 2000, 2001, 0)
            .read("node2", 2, 5000, 5001, 7, true);
    assertThat(script.broken()).containsExactly(Rule.READ_IS_KEPT);
  }

  @Test
  void aFrozenHostCountsForOneSecond() {
    var script = replaced();
    answers(script, "node1", 0, 600);
    answers(script, "node1", 30_000, 30_400);
    assertThat(script.broken()).isEmpty();
  }

  @Test
  void aReplicaMayBeOnAnOldTimelineForLong() {
    var script = replaced();
    for (var moment = 200; moment <= 5000; moment += 200) {
      script.look("node3", 100, 1, true, moment, moment + 1, 0);
    }
    assertThat(script.broken()).isEmpty();
  }
}
