package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby on timeline 2 is promoted to timeline 3 in its fourth segment. */
class ArchiveTakeOverTest {
  private static final long BYTES = 16 << 20;
  private static final Position PROMOTED = new Position(3, new Lsn(0x40000D8));

  @TempDir private Path data;
  private Path status;
  private ArchiveQueue queue;

  @BeforeEach
  void create() throws IOException {
    status = Files.createDirectories(data.resolve("pg_wal/archive_status"));
    queue = new ArchiveQueue(data);
    Files.writeString(status.resolveSibling("00000003.history"), "2\t0/40000A0\tpromoted\n");
  }

  @ParameterizedTest
  @CsvSource({
    "000000020000000000000002, 2",
    "000000020000000000000004, 0",
    // That primary forked before the end of this standby's WAL.
    "000000030000000000000002, 3",
    ", 3"
  })
  void theBacklogCountsOnlyOnATimelineThatTheStandbyHasFollowed(String first, int queued)
      throws IOException {
    receive(".done", 1, 2, 3, 4);

    queue.takeOver(Optional.ofNullable(first).map(this::backlog), 2, BYTES);

    assertThat(queue.beginsAfter(segment(1))).isFalse();
    assertThat(queue.beginsAfter(segment(0))).isTrue();
    assertThat(queue.unqueued(PROMOTED, BYTES)).hasSize(queued);
  }

  @ParameterizedTest
  @ValueSource(strings = {".done", ".deferred", ""})
  void theCompleteSegmentsOfTheBacklogAreInheritedWhateverTheirStatus(String suffix)
      throws IOException {
    receive(suffix, 1, 2, 3);
    receive("", 4, 5);

    queue.takeOver(Optional.of(backlog(segment(2))), 2, BYTES);

    assertThat(queue.unqueued(PROMOTED, BYTES)).containsExactly(segment(2), segment(3));
    assertThat(queue.backlog(PROMOTED, BYTES).firstSegment()).isEqualTo(segment(2));
    assertThat(status.resolve(segment(1) + ".done")).exists();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void walInheritedInAnEarlierPromotionCountsOnlyIfItIsStillInTheBacklog(int first)
      throws IOException {
    receive(".done", 1, 2, 3, 4);
    queue.takeOver(Optional.empty(), 2, BYTES);

    queue.takeOver(Optional.of(backlog(segment(first))), 2, BYTES);

    assertThat(queue.backlog(PROMOTED, BYTES).firstSegment()).isEqualTo(segment(first));
  }

  @Test
  void aPrimaryNeverPublishesAPositionBeyondASegmentWhoseStatusIsLostOrDeferred()
      throws IOException {
    receive(".done", 1);
    receive("", 2);
    receive(".ready", 3);
    var flushed = new Position(2, PROMOTED.lsn());
    assertThat(queue.backlog(flushed, BYTES).firstSegment()).isEqualTo(segment(2));
    assertThat(queue.unqueued(flushed, BYTES)).containsExactly(segment(2));

    assertThat(queue.add(segment(2)) && queue.defer(segment(2))).isTrue();

    assertThat(queue.backlog(flushed, BYTES).firstSegment()).isEqualTo(segment(2));
    assertThat(queue.unqueued(flushed, BYTES)).isEmpty();
    assertThat(queue.next()).contains(segment(2));
    assertThat(queue.ready()).containsExactly(segment(3));
  }

  /** Without a status, a checkpoint would queue them. */
  @ParameterizedTest
  @CsvSource({"1/2000000", "1/20000A0", "1/2FFFFF8"})
  void segmentsFromTheEndOfAnEarlierTimelineOnAreNeverArchived(String fork) throws IOException {
    Files.writeString(status.resolveSibling("00000002.history"), "1\t" + fork + "\tpromoted\n");
    var complete = List.of("000000010000000100000001", "000000020000000100000002");
    var abandoned = List.of("000000010000000100000002", "000000010000000100000003");
    for (var segments : List.of(complete, abandoned)) {
      for (var segment : segments) {
        Files.createFile(status.resolveSibling(segment));
      }
    }

    queue.takeOver(Optional.empty(), 2, BYTES);

    assertThat(queue.unqueued(new Position(2, Lsn.parse("1/3000000")), BYTES)).isEqualTo(complete);
    assertThat(abandoned).allMatch(it -> Files.exists(status.resolve(it + ".done")));
  }

  private void receive(String suffix, int... numbers) throws IOException {
    for (var number : numbers) {
      Files.createFile(status.resolveSibling(segment(number)));
      if (!suffix.isEmpty()) {
        Files.createFile(status.resolve(segment(number) + suffix));
      }
    }
  }

  private ArchiveBacklog backlog(String first) {
    return new ArchiveBacklog(first, List.of());
  }

  private static String segment(int number) {
    return "00000002%016X".formatted(number);
  }
}
