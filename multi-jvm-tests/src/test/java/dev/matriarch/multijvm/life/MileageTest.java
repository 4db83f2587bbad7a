package dev.matriarch.multijvm.life;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MileageTest {
  private static Trend.Verdict verdict(Gauge gauge, int count, IntToDoubleFunction value) {
    return new Trend(gauge, IntStream.range(0, count).mapToDouble(value).boxed().toList())
        .verdict();
  }

  @Test
  void aSmallLeakIsFoundAlthoughTheLeaderUsesMoreThanAStandby() {
    assertThat(verdict(Gauge.THREADS, 1000, it -> 40 + (it % 3 == 0 ? 8 : 0) + it / 15.0))
        .isEqualTo(Trend.Verdict.GROWING);
    assertThat(verdict(Gauge.MEMORY, 1000, it -> 100 + it * 0.03)).isEqualTo(Trend.Verdict.GROWING);
  }

  @Test
  void warmingUpChangingRolesAndOneSlowFailoverAreNotGrowth() {
    assertThat(verdict(Gauge.MEMORY, 1000, it -> 80 + Math.min(it, 400) * 0.1))
        .isEqualTo(Trend.Verdict.LEVEL);
    assertThat(verdict(Gauge.THREADS, 1000, it -> it % 3 == 0 ? 60 : 40))
        .isEqualTo(Trend.Verdict.LEVEL);
    assertThat(verdict(Gauge.FAILOVER, 50, it -> it == 48 ? 9000 : 2500))
        .isEqualTo(Trend.Verdict.LEVEL);
  }

  @Test
  void theHistoryMayFillUpToItsLimit() {
    assertThat(verdict(Gauge.HISTORY, 100, it -> it)).isEqualTo(Trend.Verdict.FILLING);
    assertThat(verdict(Gauge.HISTORY, 1000, it -> Math.min(it, 500)))
        .isEqualTo(Trend.Verdict.LEVEL);
    assertThat(verdict(Gauge.HISTORY, 1000, it -> it)).isEqualTo(Trend.Verdict.ABOVE_LIMIT);
  }

  @Test
  void theTableHasEachQuartersMedianAndOnlyGrowthIsAProblem() {
    var samples = new Samples();
    for (var number = 0; number < 12; number++) {
      samples.add(Gauge.OPEN_FILES, "node1", 30 + 10 * number);
      samples.add(Gauge.OPEN_FILES, "node2", 30);
    }
    samples.add(Gauge.FAILOVER, "cluster", 2500);

    assertThat(samples.problems()).containsExactly("open files and sockets, of node1: GROWS");
    assertThat(samples.table().replaceAll(" +", " "))
        .contains(
            "| node1 | 12 | 40 | 70 | 100 | 130 | 140 | | GROWS |",
            "| node2 | 12 | 30 | 30 | 30 | 30 | 30 | | level |",
            "| cluster | 1 | 2,500 | 2,500 | 2,500 | 2,500 | 2,500 | | too few samples |");
  }

  @Test
  void eachTimelineBeginsWithASwitchoverOrAFailover() {
    var steps = new Mileage(10, 1003).timelineSteps();
    assertThat(steps).filteredOn(LifeStep.SWITCHOVER_SERIES::equals).hasSize(40);
    assertThat(steps).filteredOn(LifeStep.PARTITION::equals).hasSize(40);
    assertThat(steps).filteredOn(LifeStep.SWITCHOVER::equals).hasSize(3);
  }
}
