package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
  private final StallDetector<String> work = new StallDetector<>(Duration.ofNanos(10), 0);

  @Test
  void isOverOnceNothingHasChangedForTheLimit() {
    work.observe("a", 9);
    assertThat(work.isStalled(18)).isFalse();
    work.observe("b", 18);
    work.observe("b", 27);
    assertThat(work.isStalled(27)).isFalse();
    assertThat(work.isStalled(28)).isTrue();
  }

  @Test
  void workAdvancesAfterTwoChangesAndUntilItStalls() {
    work.observe("a", 1);
    work.observe("b", 2);
    assertThat(work.isAdvancing(2)).isFalse();
    work.observe("c", 3);
    assertThat(work.isAdvancing(12)).isTrue();
    assertThat(work.isAdvancing(13)).isFalse();
  }
}
