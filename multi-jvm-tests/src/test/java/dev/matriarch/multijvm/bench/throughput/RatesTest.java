package dev.matriarch.multijvm.bench.throughput;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RatesTest {
  private static final long TENTH = Rates.SECOND / 10;

  @Test
  void aShortStallDoesNotLowerTheUsualRate() {
    var rates = new Rates();
    for (var tenth = 10; tenth < 50; tenth++) {
      rates.add(tenth * TENTH, 100);
    }
    assertThat(rates.median(0, 50 * TENTH)).isEqualTo(1000);
  }

  @Test
  void aBurstIsNoRecovery() {
    var rates = new Rates();
    for (var tenth = 0; tenth < 100; tenth++) {
      rates.add(tenth * TENTH, tenth < 15 || tenth >= 52 ? 100 : 10);
    }
    assertThat(rates.reached(900, 0, 81 * TENTH)).isEmpty();
    assertThat(rates.reached(900, 0, 82 * TENTH)).hasValue(52 * TENTH);
  }
}
