package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Clients;
import dev.matriarch.simulator.world.Slots;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs with PgBouncer and a virtual IP; the other fixed seeds have neither. */
class ClientSimulationTest {
  @Test
  void theRunsAreSafeAndReachEachSituation() {
    var marks = new Marks();
    LongStream.iterate(Slots.FIRST_SEED, it -> it + 1)
        .filter(Clients::areIn)
        .limit(Long.getLong("sim.clients", 40))
        .boxed()
        .flatMap(seed ->
            Stream.of(
                Walk.report(seed, Mutation.NONE, Optional.empty()),
                Walk.withEtcd(seed, Optional.empty(), Optional.empty())))
        .forEach(it -> {
          assertThat(it.failure()).as("seed %d", it.seed()).isEmpty();
          marks.add(it.marks());
        });
    assertThat(ClientMark.values()).allMatch(it -> marks.count(it) > 0);
  }
}
