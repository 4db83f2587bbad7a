package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mutation.Mutation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A reported seed is useful only if it produces the same run in every JVM. */
@Tag("simulation")
class ReplayTest {
  private static final int SEEDS = 12;

  @Test
  void aSeedGivesTheSameRunInEveryJvm() throws IOException, InterruptedException {
    var other =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                ReplayTest.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    var here = walks();
    List<String> there;
    try (var output = other.inputReader(StandardCharsets.UTF_8)) {
      there = output.readAllLines();
    }
    assertThat(other.waitFor()).isZero();
    assertThat(there).isEqualTo(here);
  }

  /** Prints the hashes of the runs for the parent JVM. */
  public static void main(String[] arguments) {
    walks().forEach(IO::println);
  }

  /** A hash of the events of each run. */
  private static List<String> walks() {
    var walks = new ArrayList<String>();
    for (var seed = 0; seed < SEEDS; seed++) {
      var events = new ArrayList<String>();
      var _ = SimulationRun.traced(seed, Mutation.NONE, events::add);
      walks.add("seed %d: %d events, %08x".formatted(seed, events.size(), events.hashCode()));
    }
    return walks;
  }
}
