package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Segments are written as TIMELINE/NUMBER. The cluster's last timeline is 3. */
class ArchiveCoverageTest {
  /** The newest timeline with a history file in the archive. It begins in segment FE. */
  private static final Lineage DATA =
      new Lineage("7", 17, 2, TimelineHistory.parse("1 0/FE000100\n"), 16 << 20);

  private static final Stanza.Backup BACKUP =
      new Stanza.Backup(
          new BackupReport.Backup("1F", "full", 1, 2),
          new Stanza.Database(1, "17-1", "7", "17"),
          segment("1/FC"),
          segment("1/FC"),
          false,
          0);

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the end,                       1/FC 1/FD 2/FE,            ,     ",
    "the end with a leader,         1/FC 1/FD 2/FE,            2/FF, ",
    "before the backup,             1/FA 1/FC 1/FD 2/FE,       ,     ",
    "an abandoned branch,           1/FC 1/FD 1/FE 1/FF 2/FE,  ,     ",
    "a copy of a later restore,     1/FC 1/FD 2/FE 13/100,     ,     ",
    "before a failover,             1/FC 2/FE,                 ,     1/FD",
    "known only from the history,    1/FC,                      ,     1/FD",
    "waiting after a failover,       1/FC,                      1/FD, ",
    "at the end of a directory,     1/FC 1/FD 2/FE 2/100,      ,     2/FF",
    "after the leader's status,     1/FC 1/FD 2/FF,            2/FE, 2/FE",
    "known only to the leader,      1/FC 1/FD 2/FE,            2/100, 2/FF",
    "a timeline without a history,  1/FC 1/FD 2/FE 3/FF,       ,     2/FF"
  })
  void aHoleIsDistinguishedFromTheEndOfTheArchiveAlsoWithoutALeader(
      String name, String archive, @Nullable String firstUnarchived, @Nullable String hole) {
    var files = Stream.of(archive.split(" ", -1)).map(ArchiveCoverageTest::segment).toList();

    var stanza = new Stanza("main", List.of(BACKUP.database()), List.of(BACKUP), List.of());
    var primary = Optional.ofNullable(firstUnarchived).map(ArchiveCoverageTest::segment);

    var coverage =
        new ArchiveCoverage(stanza, ArchiveInMemory.of(files.stream()), DATA, 3, primary);

    assertThat(coverage.spans().getFirst().hole())
        .as(name)
        .isEqualTo(Optional.ofNullable(hole).map(ArchiveCoverageTest::segment));
  }

  private static String segment(String text) {
    var parts = List.of(text.split("/", -1));
    var number = Integer.parseInt(parts.getLast(), 16);
    return "%08X%08X%08X".formatted(Integer.parseInt(parts.getFirst()), number >> 8, number & 0xFF);
  }
}
