package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.life.LifeRun;
import dev.matriarch.multijvm.life.LifeStep;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LifeTest {
  private static final long SEED = 1;
  private static final int STEPS = 12;

  @Test
  @Tag("life")
  void aShortLifeHasNoProblem() {
    var steps = LifeStep.schedule(SEED, STEPS);
    assertThat(new LifeRun(SEED, System.out::println).run(steps, Duration.ofDays(1))).isEmpty();
  }

  @Test
  @Tag("life")
  void aShortLifeWithEtcdHasNoProblem() {
    var steps =
        List.of(
            LifeStep.ROTATION, LifeStep.POWER_CUT, LifeStep.CERTIFICATES, LifeStep.MEMBER_COMMANDS);
    var run = new LifeRun(SEED, System.out::println).withEtcd(true);

    assertThat(run.run(steps, Duration.ofDays(1))).isEmpty();
  }

  @Test
  @Tag("life")
  void aModernSiteHasNoProblem() {
    var steps =
        List.of(
            LifeStep.SWITCHOVER,
            LifeStep.CLIENT_ACCESS,
            LifeStep.POWER_CUT,
            LifeStep.REINIT,
            LifeStep.BACKUP,
            LifeStep.PARTITION);
    var run = new LifeRun(SEED, System.out::println).modern(true);

    assertThat(run.run(steps, Duration.ofDays(1))).isEmpty();
  }

  @Test
  void aScheduleWithEtcdHasExactlyTheStepsThatWorkThere() {
    assertThat(LifeStep.schedule(SEED, 150, true))
        .hasSameElementsAs(
            Stream.of(LifeStep.values())
                .filter(it -> it.worksWithEtcd() && it.compareTo(LifeStep.PARTITION) < 0)
                .toList())
        .doesNotContain(LifeStep.RESTORE, LifeStep.MAJOR_UPGRADE);
  }

  @Test
  void aScheduleHasEveryStepInAPossibleOrder() {
    for (var seed = 0; seed < 50; seed++) {
      var steps = LifeStep.schedule(seed, 150);
      assertThat(steps)
          .containsAll(
              EnumSet.complementOf(EnumSet.range(LifeStep.PARTITION, LifeStep.LOSS_OF_ALL_DATA)))
          .isNotEqualTo(LifeStep.schedule(seed + 1L, 150));
      assertThat(steps.subList(0, 10)).isEqualTo(LifeStep.schedule(seed, 10));
      for (var index = 0; index < steps.size(); index++) {
        assertThat(steps.get(index).canFollow(steps.subList(0, index)))
            .as("step %d of seed %d", index, seed)
            .isTrue();
      }
    }
  }
}
