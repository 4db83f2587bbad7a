package dev.matriarch.actors.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.condition.Problems;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PrimaryWatchTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final PrimaryWatch watch = new PrimaryWatch(new Problems());
  private Duration now = Duration.ofHours(1);

  /** Advances the watch's clock until it gives this answer, and returns by how much. */
  private Duration until(boolean misses, Optional<Endpoint> primary) {
    var began = now;
    while (watch.misses(primary, now) != misses && !Thread.currentThread().isInterrupted()) {
      now = now.plusMillis(1);
      Thread.onSpinWait();
    }
    return now.minus(began);
  }

  @Test
  void thePrimaryIsMissedAfterSecondsOfFailuresAndUntilAConnectionSucceeds() throws IOException {
    int port;
    try (var reserved = new ServerSocket(0, 1, LOOPBACK)) {
      port = reserved.getLocalPort();
    }
    var primary = Optional.of(new Endpoint(LOOPBACK.getHostAddress(), port));

    assertThat(until(true, primary)).isGreaterThanOrEqualTo(Duration.ofSeconds(4));
    assertThat(watch.misses(Optional.empty(), now)).isFalse();
    assertThat(until(true, primary)).isGreaterThanOrEqualTo(Duration.ofSeconds(4));

    try (var _ = new ServerSocket(port, 50, LOOPBACK)) {
      until(false, primary);
      assertThat(watch.misses(primary, now)).isFalse();
    }
  }
}
