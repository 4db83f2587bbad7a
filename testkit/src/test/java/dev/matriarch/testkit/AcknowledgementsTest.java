package dev.matriarch.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.testkit.Acknowledgements.Overlap;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Times are small numbers instead of nanoseconds. */
class AcknowledgementsTest {
  private static final String OLD = "node1";
  private static final String NEW = "node2";

  private static AcknowledgedRow row(String node, int timeline, long id, long begun, long ended) {
    return row("probe-" + node, node, timeline, id, begun, ended);
  }

  private static AcknowledgedRow row(
      String writer, String node, int timeline, long id, long begun, long ended) {
    return new AcknowledgedRow(writer, node, 1, id, timeline, id * 100, begun, ended);
  }

  private static Acknowledgements<AcknowledgedRow> of(AcknowledgedRow... rows) {
    return new Acknowledgements<>(List.of(rows));
  }

  @Test
  void aSuccessorThatBeginsAfterTheLastRowOfTheOldPrimaryDoesNotOverlap() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(OLD, 1, 2, 20, 21), row(NEW, 2, 3, 22, 30));
    assertThat(rows.overlap()).isEqualTo(new Overlap(0, Duration.ofNanos(0)));
  }

  @Test
  void rowsOfBothNodesCountWhileBothAcknowledge() {
    var rows =
        of(
            row(OLD, 1, 1, 10, 11),
            row(NEW, 2, 2, 18, 20),
            row(OLD, 1, 3, 24, 25),
            row(NEW, 2, 4, 28, 29),
            row(OLD, 1, 5, 35, 36),
            row(NEW, 2, 6, 50, 51));
    assertThat(rows.overlap()).isEqualTo(new Overlap(4, Duration.ofNanos(15)));
  }

  @Test
  void anAcknowledgementThatWasLongUnderWayProvesNothing() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(OLD, 1, 2, 12, 90), row(NEW, 2, 3, 40, 41));
    assertThat(rows.overlap()).isEqualTo(new Overlap(0, Duration.ofNanos(0)));
  }

  @Test
  void aNodeThatBecomesPrimaryAgainDoesNotOverlapWithThePrimaryInBetween() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(NEW, 2, 2, 20, 21), row(OLD, 3, 3, 30, 31));
    assertThat(rows.overlap()).isEqualTo(new Overlap(0, Duration.ofNanos(0)));
  }

  @Test
  void twoNodesOnTheSameTimelineOverlap() {
    var rows =
        of(
            row(OLD, 2, 1, 10, 11),
            row(NEW, 2, 2, 12, 13),
            row(OLD, 2, 3, 14, 15),
            row(NEW, 2, 4, 16, 17));
    assertThat(rows.overlap()).isEqualTo(new Overlap(2, Duration.ofNanos(1)));
  }

  @Test
  void theLongestOverlapOfAnyTwoPrimariesIsReported() {
    var rows =
        of(
            row(OLD, 1, 1, 10, 11),
            row(NEW, 2, 2, 19, 20),
            row("node3", 3, 3, 29, 30),
            row(OLD, 1, 4, 34, 35),
            row("node3", 3, 5, 39, 40),
            row(NEW, 2, 6, 70, 71));
    assertThat(rows.overlap()).isEqualTo(new Overlap(4, Duration.ofNanos(14)));
  }

  @Test
  void withoutRowsThereIsNoOverlap() {
    assertThat(of().overlap()).isEqualTo(new Overlap(0, Duration.ofNanos(0)));
  }

  @Test
  void timelinesThatFollowEachOtherHaveOneWriter() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(NEW, 2, 2, 20, 21), row(OLD, 3, 3, 30, 31));
    assertThat(rows.twoWriters()).isEmpty();
  }

  @Test
  void twoNodesOnOneTimelineAreTwoWritersEvenOneAfterTheOther() {
    assertThat(of(row(OLD, 2, 1, 10, 11), row(NEW, 2, 2, 20, 21)).twoWriters())
        .containsExactly("node1 and node2 both wrote on timeline 2");
  }

  @Test
  void anOldPrimaryThatAcknowledgesAfterItsSuccessorIsASecondWriter() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(NEW, 2, 2, 20, 21), row(OLD, 1, 3, 12, 4_000_020));
    assertThat(rows.twoWriters())
        .containsExactly(
            "node1 acknowledged a write on timeline 1, 4 ms after the first write on timeline 2 was"
                + " sent to node2");
  }

  @Test
  void aSuccessorsWriteThatWasSentBeforeTheLastAcknowledgmentIsASecondWriter() {
    assertThat(of(row(OLD, 1, 1, 10, 15), row(NEW, 2, 2, 14, 21)).twoWriters()).hasSize(1);
  }

  @Test
  void theLongestGapWithinAWindowMayBeAtEitherEnd() {
    var rows = of(row(OLD, 1, 1, 1, 2), row(OLD, 1, 2, 3, 40), row(OLD, 1, 3, 41, 60));
    assertThat(rows.longestGapWithin(5, 70)).hasNanos(35);
    assertThat(rows.longestGapWithin(35, 100)).hasNanos(40);
    assertThat(rows.longestGapWithin(35, 70)).hasNanos(20);
  }

  @Test
  void aGapCountsFromTheLastRowBeforeTheWindow() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(OLD, 1, 2, 17, 18), row(NEW, 2, 3, 40, 45));
    assertThat(rows.longestGap(20, 50)).hasNanos(27);
  }

  @Test
  void aGapWithoutAnEndReachesToTheEndOfTheWindow() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(OLD, 1, 2, 25, 26));
    assertThat(rows.longestGap(20, 100)).hasNanos(74);
  }

  @Test
  void timeAfterTheWindowDoesNotLengthenTheGap() {
    var rows = of(row(OLD, 1, 1, 10, 11), row(NEW, 2, 2, 200, 201));
    assertThat(rows.longestGap(20, 100)).hasNanos(89);
  }

  @Test
  void aGapBeforeTheWindowIsNotItsOwn() {
    var rows = of(row(OLD, 1, 1, 1, 2), row(OLD, 1, 2, 90, 95), row(OLD, 1, 3, 102, 103));
    assertThat(rows.longestGap(100, 105)).hasNanos(8);
  }

  @Test
  void theStallOfOneWriterIsSeenAlthoughOthersContinue() {
    var rows =
        new Acknowledgements<>(
            Stream.concat(
                    Stream.of(row("a", OLD, 1, 100, 9, 10), row("a", OLD, 1, 101, 79, 80)),
                    Stream.iterate(10L, it -> it + 2)
                        .limit(40)
                        .map(at -> row("b", OLD, 1, at, at - 1, at)))
                .toList());
    assertThat(rows.longestGap(20, 85)).hasNanos(2);
    assertThat(rows.where(it -> it.writer().equals("a")).longestGap(20, 85)).hasNanos(70);
  }

  @Test
  void rowsAreOrderedByTheirAcknowledgement() {
    var rows = of(row(OLD, 1, 1, 1, 50), row(OLD, 1, 2, 2, 10));
    assertThat(rows.lastOf(OLD)).map(AcknowledgedRow::id).hasValue(1L);
  }
}
