package dev.matriarch.protocol.prewarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.failover.Warmth;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class EvictionsTest {
  private static final Warmth WARM = new Warmth(1000, 1000, 0);
  private static final Duration NOW = Duration.ofHours(1);

  private static Evictions after(int rounds, Warmth found) {
    var evictions = Evictions.NONE;
    for (var round = 0; round < rounds; round++) {
      evictions = evictions.after(WARM, found, 100, NOW);
    }
    return evictions;
  }

  @Test
  void theThirdLargeEvictionSuspendsReadingForThePeriod() {
    var cold = new Warmth(1000, 0, 1000);
    assertThat(after(2, cold).allowReading(NOW)).isTrue();
    assertThat(after(3, cold).allowReading(NOW.plusMinutes(9))).isFalse();
    var later = NOW.plusMinutes(10);
    assertThat(after(3, cold).allowReading(later)).isTrue();
    assertThat(after(3, cold).after(WARM, cold, 100, later).allowReading(later)).isTrue();
  }

  @Test
  void smallEvictionsAddUp() {
    assertThat(after(100, new Warmth(1000, 990, 10)).allowReading(NOW)).isTrue();
    assertThat(after(100, new Warmth(1000, 950, 50)).allowReading(NOW)).isFalse();
  }

  @Test
  void aDroppedOrExtendedTableIsNoEviction() {
    assertThat(after(9, new Warmth(0, 0, 0))).isEqualTo(Evictions.NONE);
    assertThat(after(9, new Warmth(5000, 1000, 4000))).isEqualTo(Evictions.NONE);
  }
}
