package dev.matriarch.simulator.etcd;

import dev.matriarch.simulator.Runs;
import dev.matriarch.simulator.mark.CandidateMark;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.mark.Feature;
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
