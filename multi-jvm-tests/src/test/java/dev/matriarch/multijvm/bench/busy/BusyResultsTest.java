package dev.matriarch.multijvm.bench.busy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BusyResultsTest {
  private static final Duration COMMIT = Duration.ofMillis(40);

  private final BusyResults results = new BusyResults();

  @ParameterizedTest
  @CsvSource({
    "MATRIARCH, COMPUTE,       false, true,  true,  0, true",
    "MATRIARCH, COMPUTE,       true,  true,  true,  0, false",
    "MATRIARCH, COMPUTE,       false, false, true,  0, false",
    "MATRIARCH, COMPUTE,       false, true,  false, 0, false",
    "MATRIARCH, COMPUTE,       false, true,  true,  1, false",
    "MATRIARCH, AGENT_RESTART, false, true,  false, 0, false",
    "MATRIARCH, AGENT_RESTART, false, false, false, 0, false",
    "PATRONI,   COMPUTE,       true,  false, false, 1, true",
  })
  void matriarchMustKeepItsPrimaryItsSessionsAndItsRows(
      Product product,
      Disturbance disturbance,
      boolean failover,
      boolean direct,
      boolean proxied,
      int lost,
      boolean good) {
    results.add(new Observation(product, disturbance, failover, direct, proxied, lost, COMMIT));
    assertThat(results.good()).isEqualTo(good);
  }

  @Test
  void aRunThatCouldNotBeMeasuredIsNoSuccess() {
    results.addFailure("patroni: failed: no primary");
    assertThat(results.good()).isFalse();
  }

  @Test
  void theTableSumsUpTheRunsOfEachDisturbanceAndSystem() {
    var logins = Disturbance.LOGINS;
    results.add(new Observation(Product.PATRONI, logins, false, true, true, 0, COMMIT));
    results.add(new Observation(Product.MATRIARCH, logins, false, true, false, 0, COMMIT));
    results.add(
        new Observation(Product.MATRIARCH, logins, true, false, false, 2, Duration.ofSeconds(3)));
    assertThat(results.table().lines().skip(2).map(it -> it.replaceAll(" +", " ")))
        .containsExactly(
            "| logins | matriarch | 1 of 2 | 1 of 2 | 0 of 2 | 2 | 3000 ms | **missed** |",
            "| logins | patroni | 0 of 1 | 1 of 1 | 1 of 1 | 0 | 40 ms | |");
  }
}
