package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.CandidateMark;
import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.MemberMark;
import dev.matriarch.simulator.mark.RemedyMark;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mark.SlotMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs clusters with the built-in election. {@code Referee} has the invariants, and {@code
 * Recovery} what must follow the faults.
 *
 * <p>{@code -Dsim.seed=N} replays one run with its full trace; {@code -Dsim.seeds=FROM-TO} replaces
 * the remaining seeds.
 */
class ElectionSimulationTest {
  private static final long LAST_SEED = 1_899;
  private static final long SEEDS_THAT_REACH_ALL = 600;

  @Test
  void theFirstSeedsPassAndExerciseEveryFeature() {
    var marks = Runs.ofFirstSeeds();

    Runs.assertExercised(marks, Runs.FIRST_SEEDS, Runs::withElection, Feature.withElection());
  }

  @Test
  @Tag("simulation")
  void theRemainingSeedsPassAndReachEverySituation() {
    var only = Long.getLong("sim.seed");
    if (only != null) {
      assertThat(SimulationRun.traced(only, Mutation.NONE, System.out::println).failure())
          .isEmpty();
      return;
    }
    var range = System.getProperty("sim.seeds", Runs.FIRST_SEEDS + "-" + LAST_SEED).split("-", 2);
    var from = Long.parseLong(range[0]);
    var to = Long.parseLong(range[1]);
    var count = to - from + 1;
    assertThat(count).as("the number of seeds in sim.seeds").isPositive();

    var marks = Runs.withElection(LongStream.rangeClosed(from, to));

    System.out.println("reached: " + marks);
    if (count >= SEEDS_THAT_REACH_ALL) {
      Runs.assertReached(
          marks,
          to + 1,
          Runs::withElection,
          Mark.values(),
          SlotMark.values(),
          CandidateMark.values(),
          ClientMark.values(),
          ReplacementMark.values(),
          RemedyMark.values(),
          MemberMark.values());
      assertThat(marks.count(Mark.ELECTED)).as("elections").isGreaterThan(5 * count);
    }
  }
}
