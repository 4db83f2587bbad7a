package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("timing")
class ActivityTest {
  @Test
  void aProgramThatKeepsWorkingOutlastsTheTimeout() {
    var polling =
        PgCommand.of(
            Optional.empty(), List.of("timeout", "5", "tail", "-f", "-s", "0.05", "/dev/null"));

    assertThat(polling.runWhileActive(Duration.ofSeconds(2), PgCommand.Listener.NONE))
        .isInstanceOf(PgCommand.Result.Exited.class);
  }

  @Test
  void aBlockedProgramTimesOut(@TempDir Path folder) {
    var blocked =
        PgCommand.of(
            Optional.empty(), List.of("sh", "-c", "mkfifo $0 && cat $0", folder + "/pipe"));

    assertThat(blocked.runWhileActive(Duration.ofMillis(100), PgCommand.Listener.NONE))
        .isInstanceOf(PgCommand.Result.TimedOut.class);
  }
}
