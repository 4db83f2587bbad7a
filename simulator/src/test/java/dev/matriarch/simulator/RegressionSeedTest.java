package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mutation.Mutation;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Seeds that found a bug. Each test also checks that its seed still reaches the situation. */
class RegressionSeedTest {
  @Test
  void aResumeJustAfterTheSwapDoesNotStartTheRestoredData() {
    var story = new ArrayList<String>();

    var report = Walk.report(2_309_004, Mutation.NONE, Optional.of(story::add));

    assertThat(report.failure()).isEmpty();
    assertThat(story).anyMatch(it -> it.contains("the data directory has been replaced"));
  }
}
