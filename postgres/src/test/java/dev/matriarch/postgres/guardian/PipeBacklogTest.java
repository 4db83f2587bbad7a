package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PipeBacklogTest {
  private final PipeBacklog attention = new PipeBacklog();

  private boolean lost(int unread, int atMillis) {
    return attention.isStalledAt(unread, Duration.ofMillis(atMillis));
  }

  @Test
  void aGuardianThatLeavesALineUnreadForHalfASecondIsLost() {
    attention.written(Duration.ofSeconds(1));

    assertThat(lost(5, 1100)).isFalse();
    assertThat(lost(5, 1200)).isFalse();
    assertThat(lost(5, 1499)).isFalse();
    assertThat(lost(5, 1500)).isTrue();
  }

  @Test
  void aGuardianThatEmptiesThePipeBetweenWritesIsNotLost() {
    for (var now = 1000; now < 5000; now += 400) {
      attention.written(Duration.ofMillis(now));
      assertThat(lost(5, now + 100)).isFalse();
      assertThat(lost(0, now + 200)).isFalse();
    }
  }

  @Test
  void afterAHostFreezeTheGuardianGetsTimeToRead() {
    attention.written(Duration.ofSeconds(1));

    assertThat(lost(5, 60_000)).isFalse();
    assertThat(lost(5, 60_001)).isFalse();
    assertThat(lost(5, 60_100)).isFalse();
    assertThat(lost(0, 60_150)).isFalse();
    assertThat(lost(5, 60_200)).isFalse();
  }

  @Test
  void aFailureToMeasureTheBacklogIsIgnored() {
    attention.written(Duration.ofSeconds(1));

    assertThat(lost(-9, 9000)).isFalse();
  }
}
