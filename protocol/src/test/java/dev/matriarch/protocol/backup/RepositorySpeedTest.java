package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RepositorySpeedTest {
  private static final int FINISHED = 0;

  @ParameterizedTest
  @CsvSource({
    "hangs from the start, 10000, 0, 0, 0, 30",
    "hangs halfway, 10000, 500, 10, 0, 40",
    "hangs just before the end, 10001, 500, 20, 0, 50",
    "is slower than any clone, 10000, 5, 0, 5, 30",
    "becomes slow, 10000, 100, 30, 1, 60",
    "becomes slow just before the end, 10000, 330, 30, 1, 0",
    "is slow but small, 100, 2, 0, 2, 0",
    "is fast, 100000, 20, 0, 20, 0",
    "hangs after ten minutes, 1000000, 500, 600, 0, 660",
    "hangs after two hours, 5000000, 500, 7200, 0, 7500"
  })
  void aRestoreIsGivenUpWhenACloneWouldEndSooner(
      String repository, long megabytes, long firstRate, int until, long laterRate, int expected) {
    var speed = RepositorySpeed.of(Duration.ZERO, Duration.ZERO);
    var total = megabytes << 20;
    var givenUpAt = FINISHED;
    var done = 0L;

    for (var second = 1; done < total && givenUpAt == FINISHED; second++) {
      var now = Duration.ofSeconds(second);
      done += (second <= until ? firstRate : laterRate) << 20;
      speed = speed.after(done, now);
      givenUpAt = speed.delay(total - done, total, now).isPresent() ? second : FINISHED;
    }

    assertThat(givenUpAt).as("it " + repository).isEqualTo(expected);
  }
}
