package dev.matriarch.actors.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.condition.Problems;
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

  /** Advances the watch's clock until the primary is missed, or is not. */
  private void until(boolean isMissed, Optional<Endpoint> primary) {
    while (watch.missedFor(primary, now).isPositive() != isMissed) {
      assertThat(Thread.currentThread().isInterrupted()).isFalse();
      now = now.plusMillis(1);
    }
  }

  @Test
  void aStandbyHasFollowedUntilItFailsToStreamFromARunningPrimary() {
    assertThat(watch.hasFollowed(false, false, now)).isFalse();
    assertThat(watch.hasFollowed(true, true, now)).isTrue();
    assertThat(watch.hasFollowed(false, true, now.plusSeconds(1))).isTrue();
    assertThat(watch.hasFollowed(false, false, now.plusSeconds(30))).isTrue();
    assertThat(watch.hasFollowed(false, true, now.plusSeconds(31))).isFalse();
    assertThat(watch.hasFollowed(false, false, now.plusSeconds(32))).isFalse();
  }

  @Test
  void thePrimaryIsMissedFromTheFirstFailureUntilAConnectionSucceeds() throws IOException {
    int port;
    try (var reserved = new ServerSocket(0, 1, LOOPBACK)) {
      port = reserved.getLocalPort();
    }
    var primary = Optional.of(new Endpoint(LOOPBACK.getHostAddress(), port));

    var began = now;
    until(true, primary);
    assertThat(watch.missedFor(primary, now)).isEqualTo(now.minus(began));
    assertThat(watch.missedFor(Optional.empty(), now)).isZero();
    until(true, primary);

    try (var _ = new ServerSocket(port, 50, LOOPBACK)) {
      until(false, primary);
    }
  }
}
