package dev.matriarch.postgres.wal;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.os.HostClock;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SegmentPaddingTest {
  private static final int PAGE = 8192;
  private static final int SEGMENT = 1 << 20;

  @Test
  void aSegmentIsIntactOnlyIfItsWalEndsWithTheSwitch() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    try (var host = new TestHost("a", root, "", "initdb: [{wal-segsize: 1}]", "")) {
      assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      assertThat(isIntact(host, switchedAt(host, PAGE, PAGE - 8))).as("across pages").isTrue();
      assertThat(isIntact(host, switchedAt(host, SEGMENT, SEGMENT - 8)))
          .as("across segments")
          .isTrue();
      host.execute("SELECT pg_logical_emit_message(false, 'x', repeat('x', 30000))");
      var segment = switchedAt(host, PAGE, PAGE / 2);
      assertThat(isIntact(host, segment)).isTrue();

      try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
        file.setLength(2 * PAGE);
        assertThat(isIntact(host, segment)).as("truncated").isFalse();
        file.setLength(SEGMENT);
        assertThat(isIntact(host, segment)).as("filled with zeros").isFalse();
      }
    }
  }

  /** Copies the segment that ends with a switch record at this offset of a page or a segment. */
  private static Path switchedAt(TestHost host, int unit, int offset) throws Exception {
    host.execute(
        """
        DO $$ BEGIN
          WHILE (pg_current_wal_insert_lsn() - '0/0') %% %d <> %d LOOP
            PERFORM pg_logical_emit_message(false, 'x', repeat('x', (random() * 24)::int));
          END LOOP;
          PERFORM pg_switch_wal();
        END $$\
        """
            .formatted(unit, offset));
    var name =
        host.query("SELECT pg_walfile_name(pg_current_wal_lsn() - %d)".formatted(SEGMENT - PAGE));
    return Files.copy(host.dataDir().resolve("pg_wal").resolve(name), host.root().resolve(name));
  }

  private static boolean isIntact(TestHost host, Path segment) throws Exception {
    return SegmentPadding.clearIfIntact(
        host.dataDir(), host.root(), String.valueOf(segment.getFileName()));
  }
}
