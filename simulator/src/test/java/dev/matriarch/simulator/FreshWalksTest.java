package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.WalkReport;
import dev.matriarch.simulator.mutation.Mutation;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Walks that no build has made before; see {@link FreshSeeds}. */
class FreshWalksTest {
  private static final int WALKS = 1_000;

  @Test
  void nothingUnsafeHappensInWalksThatNobodyHasSeen() throws IOException, InterruptedException {
    var first = FreshSeeds.first(WALKS);
    System.out.printf("matriarch simulate --seed %d --seeds %d%n", first, WALKS);
    var failed =
        LongStream.range(first, first + WALKS)
            .parallel()
            .mapToObj(seed -> Walk.report(seed, Mutation.NONE, Optional.empty()))
            .filter(it -> it.failure().isPresent())
            .findAny();
    assertThat(failed.map(FreshWalksTest::told)).isEmpty();
  }

  private static String told(WalkReport report) {
    return "%s%nto replay it: matriarch simulate --seed %d --trace"
        .formatted(report.failure().orElseThrow(), report.seed());
  }
}
