package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeadershipTest {
  private static final Leadership BEFORE = new Leadership("node1", 3, 100);

  @Test
  void theSameServerOnTheSameTimelineIsNoChange() {
    assertThat(BEFORE.changeTo(new Leadership("node1", 3, 100))).isEmpty();
  }

  @Test
  void aFailoverIsNoticedEvenIfTheLeaderHasReturned() {
    assertThat(BEFORE.changeTo(new Leadership("node2", 4, 200)).orElseThrow())
        .endsWith("from node1 on timeline 3 to node2 on timeline 4");
    assertThat(BEFORE.changeTo(new Leadership("node1", 5, 100))).isPresent();
  }

  @Test
  void aRestartOfPostgresIsNoticed() {
    assertThat(BEFORE.changeTo(new Leadership("node1", 3, 200)).orElseThrow())
        .contains("was restarted");
  }
}
