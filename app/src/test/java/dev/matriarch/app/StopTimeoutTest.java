package dev.matriarch.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.section.PostgresSection;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class StopTimeoutTest {
  private static final String KEY = "TimeoutStopSec=";

  @Test
  void theAgentExitsBeforeSystemdWouldKillIt() throws IOException {
    var allowed =
        Files.readAllLines(Path.of("../deploy/src/main/dist/systemd/matriarch.service")).stream()
            .filter(it -> it.startsWith(KEY))
            .map(it -> Duration.ofSeconds(Long.parseLong(it.substring(KEY.length()))))
            .findFirst()
            .orElseThrow();
    assertThat(AgentStop.exitLimit(PostgresSection.PG_CTL_TIMEOUT)).isLessThan(allowed);
  }
}
