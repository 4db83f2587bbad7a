package dev.matriarch.protocol.status;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.status.server.ReplayLag;
import org.junit.jupiter.api.Test;

class ReplayLagTest {
  private ReplayLag lag = ReplayLag.NONE;

  private long at(long second, long replayed, long leaderEnd) {
    lag = lag.observed(new Lsn(replayed), new Lsn(leaderEnd), ofSeconds(second));
    return lag.time().toSeconds();
  }

  @Test
  void anIdleHourBeforeAWriteIsNoLag() {
    assertThat(at(0, 10, 10)).isZero();
    assertThat(at(3600, 10, 20)).isZero();
    assertThat(at(3605, 10, 20)).isEqualTo(5);
    assertThat(at(3606, 20, 20)).isZero();
  }

  @Test
  void aStandbyThatStaysFiveMinutesBehindNeverSeemsCurrent() {
    for (var second = 1; second < 3600; second++) {
      var seconds = at(second, Math.max(0, second - 300), second);
      assertThat(seconds).isBetween(Math.min(second - 1L, 285), 300L);
    }
  }

  @Test
  void aStuckStandbyNeedsFewMarks() {
    for (var second = 1; second <= 86_400; second++) {
      at(second, 0, second);
    }
    assertThat(lag.time()).isEqualTo(ofSeconds(86_399));
    assertThat(lag.pending()).hasSizeLessThan(400);
  }

  @Test
  void walThatTheNewLeaderLacksIsNotAwaited() {
    at(0, 10, 1000);
    assertThat(at(5, 10, 20)).isEqualTo(5);
    assertThat(at(6, 20, 30)).isZero();
  }
}
