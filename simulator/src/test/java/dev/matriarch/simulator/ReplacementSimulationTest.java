package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.election.Replacements;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Slots;
import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Runs in which an operator replaces the cluster's data; no other fixed seed has that. */
class ReplacementSimulationTest {
  @Test
  void theRunsAreSafeAndReachEachSituation() {
    var marks = new Marks();
    LongStream.iterate(Slots.FIRST_SEED, it -> it + 1)
        .filter(Replacements::areIn)
        .limit(Long.getLong("sim.replacements", 210))
        .mapToObj(seed -> Walk.report(seed, Mutation.NONE, Optional.empty()))
        .forEach(it -> {
          assertThat(it.failure()).as("seed %d", it.seed()).isEmpty();
          marks.add(it.marks());
        });
    assertThat(ReplacementMark.values()).allMatch(it -> it.isRare() || marks.count(it) > 0);
  }

  @Test
  void aResumeJustAfterTheSwapDoesNotStartTheRestoredData() {
    var story = new ArrayList<String>();

    var report = Walk.report(2_309_004, Mutation.NONE, Optional.of(story::add));

    assertThat(report.failure()).isEmpty();
    assertThat(story).anyMatch(it -> it.contains("the data directory has been replaced"));
  }
}
