package dev.matriarch.actors.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TurnTimerTest {
  private final TurnTimer next = new TurnTimer();

  @Test
  void aTimerIsSetOnceForEachTurn() {
    assertThat(next.timer(ms(1_000), ms(0))).contains(ms(1_000));
    assertThat(next.timer(ms(1_000), ms(10))).isEmpty();
    assertThat(next.timer(ms(990), ms(10))).isEmpty();
    next.fired();
    assertThat(next.timer(ms(1_000), ms(1_001))).contains(ms(1_000));
  }

  @Test
  void anEventCanOnlyMoveTheNextTurnEarlier() {
    next.timer(ms(1_000), ms(0));
    assertThat(next.timer(ms(200), ms(300))).contains(ms(200));
    assertThat(next.timer(ms(200), ms(400))).isEmpty();
    assertThat(next.timer(ms(1_000), ms(450))).isEmpty();
    assertThat(next.timer(ms(10), ms(450))).contains(ms(10));
  }

  private static Duration ms(long ms) {
    return Duration.ofMillis(ms);
  }
}
