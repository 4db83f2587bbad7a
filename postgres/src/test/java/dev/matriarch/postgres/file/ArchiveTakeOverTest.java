package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.status.ArchiveBacklog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A standby on timeline 2 has received three segments, and marked them as archived. */
class ArchiveTakeOverTest {
  @ParameterizedTest
  @CsvSource({
    "000000020000000000000002, 2",
    "000000020000000000000004, 0",
    // That primary forked before the end of this standby's WAL.
    "000000030000000000000002, 3",
    ", 3"
  })
  void theBacklogCountsOnlyOnATimelineThatTheStandbyHasFollowed(
      String first, int queued, @TempDir Path data) throws IOException {
    var status = Files.createDirectories(data.resolve("pg_wal/archive_status"));
    for (var number = 1; number <= 3; number++) {
      var segment = "00000002%016X".formatted(number);
      Files.createFile(status.resolveSibling(segment));
      Files.createFile(status.resolve(segment + ".done"));
    }

    var queue = new ArchiveQueue(data);

    var missing =
        queue.takeOver(
            Optional.ofNullable(first).map(it -> new ArchiveBacklog(it, List.of())), 2, 16 << 20);

    assertThat(missing).isEmpty();
    assertThat(queue.deferred()).hasSize(queued);
  }

  @ParameterizedTest
  @CsvSource({"000000020000000000000001", "000000020000000000000003"})
  void segmentsThatAnEarlierPromotionDeferredCountOnlyIfTheyAreStillInTheBacklog(
      String first, @TempDir Path data) throws IOException {
    var status = Files.createDirectories(data.resolve("pg_wal/archive_status"));
    for (var number = 1; number <= 3; number++) {
      var segment = "00000002%016X".formatted(number);
      Files.createFile(status.resolveSibling(segment));
      Files.createFile(status.resolve(segment + ".done"));
    }
    var queue = new ArchiveQueue(data);
    var _ = queue.takeOver(Optional.empty(), 2, 16 << 20);

    var _ = queue.takeOver(Optional.of(new ArchiveBacklog(first, List.of())), 2, 16 << 20);

    assertThat(queue.backlog(new Position(3, new Lsn(0x4000000)), 16 << 20).firstSegment())
        .isEqualTo(first);
  }

  @ParameterizedTest
  @CsvSource({"0xA000000", "0xA0000D8"})
  void aSegmentThatAKilledPrimaryHadJustCompletedIsQueued(long end, @TempDir Path data)
      throws IOException {
    var status = Files.createDirectories(data.resolve("pg_wal/archive_status"));
    for (var number = 9; number <= 11; number++) {
      Files.createFile(status.resolveSibling("00000002%016X".formatted(number)));
    }
    var queue = new ArchiveQueue(data);

    queue.markLastSegment(new Position(2, new Lsn(end)), 16 << 20);
    var _ = queue.takeOver(Optional.empty(), 2, 16 << 20);

    assertThat(queue.queueDeferred()).isTrue();
    try (var files = Files.list(status)) {
      assertThat(files).containsExactly(status.resolve("000000020000000000000009.ready"));
    }
  }

  @ParameterizedTest
  @CsvSource({"1/2000000", "1/20000A0", "1/2FFFFF8"})
  void segmentsFromTheEndOfAnEarlierTimelineOnAreNotQueued(String fork, @TempDir Path data)
      throws IOException {
    var status = Files.createDirectories(data.resolve("pg_wal/archive_status"));
    Files.writeString(status.resolveSibling("00000002.history"), "1\t" + fork + "\tpromoted\n");
    var complete = List.of("000000010000000100000001", "000000020000000100000002");
    var abandoned = List.of("000000010000000100000002", "000000010000000100000003");
    for (var segment : Stream.concat(complete.stream(), abandoned.stream()).toList()) {
      Files.createFile(status.resolveSibling(segment));
      Files.createFile(status.resolve(segment + ".done"));
    }

    var _ = new ArchiveQueue(data).takeOver(Optional.empty(), 2, 16 << 20);

    assertThat(complete).allMatch(it -> Files.exists(status.resolve(it + ".deferred")));
    assertThat(abandoned).allMatch(it -> Files.exists(status.resolve(it + ".done")));
  }
}
