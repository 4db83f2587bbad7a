package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Slots;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs with replication slots and a logical consumer; the other fixed seeds have none. */
class SlotSimulationTest {
  static LongStream seeds() {
    return LongStream.iterate(Slots.FIRST_SEED, it -> it + 1)
        .filter(Slots::areIn)
        .limit(Long.getLong("sim.slots", 30));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void withTheBuiltInElection(long seed) {
    assertThat(Walk.report(seed, Mutation.NONE, Optional.empty()).failure()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void withEtcd(long seed) {
    assertThat(Walk.withEtcd(seed, Optional.empty(), Optional.empty()).failure()).isEmpty();
  }
}
