package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StandstillTest {
  private final Standstill<String> work = new Standstill<>(Duration.ofNanos(10), 0);

  @Test
  void isOverOnceNothingHasChangedForTheLimit() {
    work.saw("a", 9);
    assertThat(work.isOver(18)).isFalse();
    work.saw("b", 18);
    work.saw("b", 27);
    assertThat(work.isOver(27)).isFalse();
    assertThat(work.isOver(28)).isTrue();
  }

  @Test
  void movesAfterTwoStepsAndUntilItStands() {
    work.saw("a", 1);
    work.saw("b", 2);
    assertThat(work.moves(2)).isFalse();
    work.saw("c", 3);
    assertThat(work.moves(12)).isTrue();
    assertThat(work.moves(13)).isFalse();
  }
}
