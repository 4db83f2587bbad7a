package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.gate.GateRule;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.simulator.mark.GateMark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.RunReport;
import java.io.IOException;
import java.util.EnumSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Proposes arbitrary operations to the gate during the usual faults, on odd seeds with etcd. {@code
 * -Dsim.gateSeeds=N} runs more seeds.
 */
@Tag("simulation")
class GateSimulationTest {
  private static final int SEEDS = Integer.getInteger("sim.gateSeeds", 150);

  /** The gate does not promise that the cluster recovers from needless clones. */
  @Test
  void noCommitIsLostWhateverIsProposed() {
    var reports =
        LongStream.range(0, SEEDS)
            .parallel()
            .mapToObj(it -> SimulationRun.withArbitraryOperations(it, SafetyGate.COMPLETE))
            .toList();

    var marks = new Marks();
    for (var report : reports) {
      marks.add(report.marks());
      assertThat(report.failure().filter(it -> it.kind() != RunReport.Kind.NOT_WELL))
          .as("seed %d", report.seed())
          .isEmpty();
    }
    assertThat(GateMark.values()).allMatch(it -> marks.count(it) > 0);
  }

  @ParameterizedTest
  @EnumSource
  void theSameRunsViolateAnInvariantWithoutTheRule(GateRule rule) throws IOException {
    var gate = new SafetyGate(EnumSet.complementOf(EnumSet.of(rule)));

    var found =
        new MutationSeeds()
            .find(
                "gate/" + rule,
                seed ->
                    SimulationRun.withArbitraryOperations(seed, gate)
                        .failure()
                        .filter(it -> it.kind() == RunReport.Kind.VIOLATION)
                        .isPresent());

    assertThat(found).as("a seed that detects the missing rule").isPresent();
  }
}
