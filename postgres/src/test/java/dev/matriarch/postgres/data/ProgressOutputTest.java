package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.server.Rebuilding;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProgressOutputTest {
  private static final Duration NOW = Duration.ZERO;

  private static ProgressOutput after(String... lines) {
    return Stream.of(lines).reduce(ProgressOutput.NONE, ProgressOutput::after, (_, last) -> last);
  }

  @Test
  void theProgressOfABaseBackupIsParsed() {
    var waiting =
        after("pg_basebackup: initiating base backup, waiting for checkpoint to complete");
    assertThat(waiting.text(Duration.ofSeconds(12)))
        .isEqualTo(
            "initiating base backup, waiting for checkpoint to complete (unchanged for 12 s)");
    var line = " 1253376/5013504 kB (25%), 0/1 tablespace (/data/base/5/16384           )";
    assertThat(ProgressOutput.amount(line))
        .contains(new Rebuilding.Amount(1_253_376 * 1024L, 5_013_504 * 1024L));
    assertThat(ProgressOutput.amount("pg_basebackup: base backup completed")).isEmpty();
    var copying = waiting.at(ProgressOutput.amount(line).orElseThrow());
    assertThat(copying.text(NOW)).isEqualTo("25% of 4.8 GB");
    assertThat(copying.received()).isFalse();
    assertThat(copying.after("pg_basebackup: syncing data to disk ...").received()).isTrue();
  }

  @Test
  void aRewindCountsAsUnchangedOnlyIfItsCompleteOutputShowsNoCopying() {
    var reading =
        after(
            "pg_rewind: servers diverged at WAL location 0/3000000 on timeline 1",
            "pg_rewind: rewinding from last common checkpoint at 0/2000060 on timeline 1",
            "pg_rewind: reading source file list");
    assertThat(reading.hasChangedNothing()).isFalse();
    assertThat(reading.outputEnded().hasChangedNothing()).isTrue();
    var changing = reading.after("pg_rewind: need to copy 79 MB (total is 98 MB)");
    assertThat(changing.outputEnded().hasChangedNothing()).isFalse();
  }
}
