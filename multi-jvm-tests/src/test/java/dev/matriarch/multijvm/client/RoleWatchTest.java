package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoleWatchTest {
  /** The first response arrives two time units after its request. */
  private static RoleWatch.Period<Boolean> primary(long asked, long lastAsked) {
    return new RoleWatch.Period<>("node", true, asked, asked + 2, lastAsked);
  }

  @Test
  void anAnswerBetweenTwoAnswersOfAnotherNodeOverlaps() {
    assertThat(primary(0, 100).overlaps(primary(50, 50))).isTrue();
    assertThat(primary(50, 50).overlaps(primary(0, 100))).isTrue();
  }

  @Test
  void anAnswerThatWasPendingAtTheOtherNodesLastQuestionProvesNothing() {
    assertThat(primary(0, 100).overlaps(primary(99, 200))).isFalse();
    assertThat(primary(99, 200).overlaps(primary(0, 100))).isFalse();
  }

  @Test
  void periodsThatFollowEachOtherDoNotOverlap() {
    assertThat(primary(0, 100).overlaps(primary(150, 200))).isFalse();
  }
}
