package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The server is on timeline 2, which forks from timeline 1 in segment 3. "2:5" is segment 5 of
 * timeline 2.
 */
class InheritanceTest {
  private static final long SEGMENT_BYTES = 16 << 20;
  private static final List<String> SEGMENTS = names("1:2 1:3 2:3 2:4 2:5");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the primary's oldest unarchived | marked as archived | loses its mark | is marked
          2:4     | 1:2 1:3 2:3 2:4 2:5 | 2:4 2:5         | none
          2:4     | none                | none            | 1:2 1:3 2:3
          1:2     | 1:2 2:3 2:4         | 1:2 2:3 2:4     | 1:3
          unknown | 1:2 1:3 2:3 2:4 2:5 | 1:2 2:3 2:4 2:5 | none
          # A primary on a timeline that this standby never followed has archived other WAL.
          3:5     | 1:2 1:3 2:3 2:4 2:5 | 1:2 2:3 2:4 2:5 | none
          """)
  void afterATakeOverExactlyTheSegmentsThatAreDueHaveNoMark(
      String oldest, String marked, String unmark, String mark) {
    var backlog =
        oldest.equals("unknown")
            ? Optional.<ArchiveBacklog>empty()
            : Optional.of(new ArchiveBacklog(name(oldest), List.of()));

    assertThat(inheritance(backlog).takeOver(SEGMENTS, Set.copyOf(names(marked))))
        .isEqualTo(new Inheritance.TakeOver(names(unmark), names(mark)));
  }

  @Test
  void aHistoryFileKeepsItsMarkOnlyIfThePrimaryIsKnownToHaveArchivedIt() {
    var marked = Set.of("00000002.history", "00000003.history");
    var backlog = new ArchiveBacklog(name("2:4"), List.of("00000003.history"));

    assertThat(inheritance(Optional.of(backlog)).takeOver(List.of(), marked).unmark())
        .containsExactly("00000003.history");
    assertThat(inheritance(Optional.empty()).takeOver(List.of(), marked).unmark())
        .containsExactly("00000002.history", "00000003.history");
  }

  @Test
  void aPrimaryArchivesNeitherAnAbandonedSegmentNorTheOneItIsWriting() {
    var primary = inheritance(Optional.empty());
    var marked = Set.of(name("2:3"));

    assertThat(primary.unarchived(SEGMENTS, marked, name("2:5"))).isEqualTo(names("1:2 2:4"));
    assertThat(primary.inherited(SEGMENTS, marked)).isEqualTo(names("1:2"));
  }

  @Test
  void earlierHistoryFilesAreQueuedAfterTheCurrentOneAndLaterOnesNever() {
    var files = List.of("00000002.history", "00000003.history", "00000004.history");

    assertThat(Inheritance.historyFilesToQueue(files, 3, false))
        .containsExactly("00000003.history");
    assertThat(Inheritance.historyFilesToQueue(files, 3, true))
        .containsExactly("00000002.history", "00000003.history");
  }

  private static Inheritance inheritance(Optional<ArchiveBacklog> backlog) {
    return new Inheritance(backlog, 2, TimelineHistory.parse("1 0/30000A0"), SEGMENT_BYTES);
  }

  private static List<String> names(String segments) {
    return segments.equals("none")
        ? List.of()
        : Stream.of(segments.split(" ", -1)).map(InheritanceTest::name).toList();
  }

  private static String name(String segment) {
    var parts = segment.split(":", -1);
    return WalName.segment(
        Integer.parseInt(parts[0]), Long.parseLong(parts[1]) * SEGMENT_BYTES, SEGMENT_BYTES);
  }
}
