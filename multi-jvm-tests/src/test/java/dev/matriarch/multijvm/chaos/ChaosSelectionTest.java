package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A fixed number of chaos rounds from a fixed seed, so that every host meets the same faults.
 * {@code -Dchaos.seed} chooses another seed, and {@code -Dchaos.seconds} a duration instead.
 */
@Tag("chaos")
class ChaosSelectionTest {
  private static final int ROUNDS = 22;
  private static final Duration UNLIMITED = Duration.ofDays(1);
  private static final int CLUSTERS = 2;
  private static final long SEED = 1;

  /** Only synchronous modes: most other cluster tests already cover asynchronous replication. */
  @ParameterizedTest(name = "{0}, {1} witnesses, from round {2}")
  @CsvSource({"QUORUM, 0, 1", "STRICT, 1, 15"})
  void afterEveryFaultTheClusterRecoversAndTheClientHistoryIsValid(
      Mode mode, int witnesses, int first) throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    var seconds = Long.getLong("chaos.seconds");
    var time = seconds == null ? UNLIMITED : Duration.ofSeconds(seconds).dividedBy(CLUSTERS);
    var settings =
        Settings.of(Long.getLong("chaos.seed", SEED), mode, new Members(3, witnesses), time)
            .only(Stream.of(FaultKind.values()).filter(it -> !it.isShort()).toList())
            .withRounds(first, seconds == null ? ROUNDS : Integer.MAX_VALUE);
    assertThat(roundsWithoutProblem(settings.withDefaultStrictness()))
        .isGreaterThanOrEqualTo(seconds == null ? ROUNDS : 1);
  }

  @Test
  void shortDisturbancesDoNotChangeTheLeader() throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    var kinds = Stream.of(FaultKind.values()).filter(FaultKind::isShort).toList();
    var settings =
        new Settings(
            SEED,
            Mode.QUORUM,
            new Members(3, 0),
            UNLIMITED,
            1,
            kinds.size(),
            1,
            kinds,
            new TreeMap<>());
    assertThat(roundsWithoutProblem(settings)).isEqualTo(kinds.size());
  }

  private static int roundsWithoutProblem(Settings settings) throws IOException {
    var result =
        ChaosRun.run(
            settings,
            Path.of(System.getProperty("basedir", ""), "target/chaos"),
            System.out::println);
    System.out.println(result.table());
    assertThat(result.problems()).as("problems; see %s", result.folder()).isEmpty();
    return result.rounds();
  }
}
