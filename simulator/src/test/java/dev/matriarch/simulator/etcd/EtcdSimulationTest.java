package dev.matriarch.simulator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.Runs;
import dev.matriarch.simulator.mark.CandidateMark;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.SlotMark;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates clusters that use etcd. {@link EtcdReferee} has the invariants, and {@link
 * EtcdRecovery} what must follow the faults.
 */
class EtcdSimulationTest {
  private static final int FIRST_SEEDS = 100;
  private static final int ALL_SEEDS = 700;

  @Test
  void theFirstSeedsPassAndExerciseEveryFeature() {
    var marks = Runs.withEtcd(LongStream.range(0, FIRST_SEEDS));

    Runs.assertExercised(marks, FIRST_SEEDS, Runs::withEtcd, Feature.withEtcd());
  }

  /** A resume in etcd after a hand-back, and a leader that dies as the cluster leaves etcd. */
  @Test
  void seedsThatOnceFailedPass() {
    var marks = Runs.withEtcd(LongStream.of(430767347515855L, 430767347515053L));

    assertThat(marks.count(Mark.HANDED_BACK)).isPositive();
    assertThat(marks.count(EtcdMark.LEFT_THE_STORE)).isPositive();
  }

  @Test
  @Tag("simulation")
  void theRemainingSeedsPassAndReachEverySituation() {
    var marks = Runs.withEtcd(LongStream.range(FIRST_SEEDS, ALL_SEEDS));

    System.out.println("reached: " + marks);
    Runs.assertReached(
        marks,
        ALL_SEEDS,
        Runs::withEtcd,
        EtcdMark.values(),
        SlotMark.values(),
        CandidateMark.values());
  }
}
