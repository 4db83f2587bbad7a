package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.EnumSet;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Walks whole clusters through faults, and then lets them recover; see {@code Referee} for what
 * never may happen and {@code Recovery} for what must.
 *
 * <p>{@code -Dsim.seed=N} replays one walk and prints it; {@code -Dsim.seeds=FROM-TO} explores.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ElectionSimulationTest {
  private static final long FIXED_SEEDS = 600;

  private static final Marks ALL = new Marks();

  static LongStream seeds() {
    var only = Long.getLong("sim.seed");
    if (only != null) {
      return LongStream.of(only);
    }
    var range = System.getProperty("sim.seeds", "0-" + (FIXED_SEEDS - 1)).split("-", 2);
    return LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[1]));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Order(1)
  void oneLeaderAtATimeAndOneOnceTheFaultsEnd(long seed) {
    var report =
        Long.getLong("sim.seed") != null
            ? Walk.traced(seed, Mutation.NONE, System.out::println)
            : Walk.report(seed, Mutation.NONE, Optional.empty());
    assertThat(report.failure()).as("seed %d", seed).isEmpty();
    var marks = report.marks();
    ALL.add(marks);
    assertThat(marks.count(Mark.ELECTED)).as("elections in this walk").isPositive();
  }

  @Test
  @Order(2)
  void theWalksReachEveryDangerousSituation() {
    if (seeds().count() < FIXED_SEEDS) {
      return; // somebody looks at a few walks only
    }
    System.out.println("reached: " + ALL);
    var missed = EnumSet.allOf(Mark.class);
    missed.removeIf(it -> ALL.count(it) > 0);
    assertThat(missed).as("situations that no walk reached").isEmpty();
    assertThat(ALL.count(Mark.ELECTED)).as("elections").isGreaterThan(5 * seeds().count());
  }
}
