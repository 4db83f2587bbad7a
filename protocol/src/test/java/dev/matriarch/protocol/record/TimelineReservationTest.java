package dev.matriarch.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimelineReservationTest {
  @Test
  void eachElectionReservesAnotherTimelineWellAboveTheSources() {
    assertThat(TimelineReservation.next(0, 5)).isEqualTo(25);
    assertThat(TimelineReservation.next(25, 5)).isEqualTo(26);
    assertThat(TimelineReservation.next(26, 17)).isEqualTo(37);
  }

  @Test
  void twoClustersThatSwapNeverReserveTheSameTimeline() {
    var current = 5;
    var standby = TimelineReservation.next(0, current);
    for (var swap = 0; swap < 5; swap++) {
      var demoted = TimelineReservation.next(current, current);
      assertThat(demoted - standby).isGreaterThanOrEqualTo(10);
      current = standby;
      standby = demoted;
    }
  }
}
