package dev.matriarch.protocol.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.repair.StoppedServerRules.Scanned;
import dev.matriarch.protocol.repair.StoppedServerRules.Start;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The server's last complete record ends at 100 on timeline 1. A cut record would end at 400, in
 * the next segment.
 */
class StoppedServerRulesTest {
  private static final long SEGMENT_BYTES = 16 << 20;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # history file of 2 | WAL after a gap | cut record | the upstream's history | repairs
          false | false | false | 2 from 1 at 100 | none
          true  | false | false | 2 from 1 at 100 | LEAVE
          false | true  | false | 2 from 1 at 100 | CLEAR
          true  | true  | true  | 2 from 1 at 100 | LEAVE CLEAR ABANDON
          true  | true  | true  | no upstream     | LEAVE CLEAR
          # A cut record is awaited only if the upstream is known to have all of it.
          false | false | true  | no fork         | none
          false | false | true  | 2 from 1 at 400 | none
          false | false | true  | 2 from 1 at 300 | ABANDON
          false | false | true  | unknown         | ABANDON
          # The history file has shown that a cluster record without a fork is outdated.
          true  | false | true  | no fork         | LEAVE ABANDON
          """)
  void theRepairsBeforeAStartFollowFromTheScansAndTheUpstreamsHistory(
      boolean hasTimeline2, boolean hasWalAfterGap, boolean isCut, String forks, String expected) {
    var start =
        forks.equals("no upstream")
            ? new Start.WithoutStreaming()
            : new Start.Streaming(Histories.record(forks));
    var first = Histories.end(isCut, hasTimeline2);
    var done = new ArrayList<Repair>();

    var next = StoppedServerRules.next(start, first, new Scanned(first, hasWalAfterGap), done);
    while (next.isPresent()) {
      done.add(next.get());
      var again = new Scanned(Histories.end(isCut, false), hasWalAfterGap);
      next = StoppedServerRules.next(start, first, again, done);
    }

    assertThat(Histories.text(done)).isEqualTo(expected);
  }

  @Test
  void aCutRecordThatOnlyAppearsAfterAnotherRepairIsAbandonedToo() {
    var next =
        StoppedServerRules.next(
            new Start.Streaming(Histories.record("2 from 1 at 100")),
            Histories.end(false, true),
            new Scanned(Histories.end(true, false), false),
            List.of(Repair.LEAVE_UNENTERED_TIMELINES));

    assertThat(next).contains(Repair.ABANDON_INCOMPLETE_RECORD);
  }

  @ParameterizedTest
  @CsvSource({"2 from 1 at 100, true", "2 from 1 at 400, false", "no fork, false"})
  void aBaseBackupAbandonsACutRecordOnlyIfTheUpstreamLacksItsRest(String forks, boolean expected) {
    var record = Histories.record(forks).orElseThrow();

    assertThat(StoppedServerRules.abandonsRecordOfBackup(Histories.end(true, false), record))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "2 from 1 at 108, true",
    "2 from 1 at 100, false",
    "no fork, false",
    "unknown, false"
  })
  void aCrashedPrimaryIsRecoveredAsAStandbyOnlyBeforeTheFork(String forks, boolean expected) {
    var end = new Position(1, new Lsn(100));

    assertThat(StoppedServerRules.recoversAsStandby(end, Histories.record(forks)))
        .isEqualTo(expected);
  }

  /** "1:5" is segment 5 of timeline 1. The source's timeline 3 forks from timeline 1. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # fork | segments in pg_wal | set aside
          0/50000A0 | 1:4 1:5 3:5 3:6 |
          0/50000A0 | 1:4 1:5 3:6     | 1:5
          0/50000A0 | 1:4 1:5 1:6 3:7 | 1:6 1:5
          # Timeline 2 is not in the source's history, so its segment replaces none.
          0/50000A0 | 1:5 2:5         | 1:5
          # A segment that ends at the fork has nothing that was undone.
          0/6000000 | 1:5 1:6         | 1:6
          """)
  void afterARewindOldWalBeyondTheForkIsSetAsideUnlessTheNewTimelineHidesIt(
      String fork, String segments, String expected) {
    var history = TimelineHistory.parse("1 " + fork);

    assertThat(StoppedServerRules.setAsideAfterRewind(names(segments), 3, history, SEGMENT_BYTES))
        .isEqualTo(Optional.ofNullable(expected).map(it -> names(it)).orElse(List.of()));
  }

  private static List<String> names(String segments) {
    return Stream.of(segments.split(" ", -1))
        .map(it -> it.split(":", -1))
        .map(it ->
            WalName.segment(
                Integer.parseInt(it[0]), Long.parseLong(it[1]) * SEGMENT_BYTES, SEGMENT_BYTES))
        .toList();
  }
}
