package dev.matriarch.simulator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.FreshSeeds;
import dev.matriarch.simulator.Walk;
import dev.matriarch.simulator.etcd.mutation.StoreRule;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.StoreMark;
import dev.matriarch.simulator.mark.WalkReport;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Walks clusters whose lease a store keeps; see {@link StoreReferee} for what never may happen and
 * {@link StoreRecovery} for what must.
 */
class StoreSimulationTest {
  private static final int FIXED = 300;
  private static final int FRESH = 300;

  /** A rule is noticed by one of so many walks, and first of all by the one that did so last. */
  private static final int WITHOUT_A_RULE = 2_000;

  private static final Map<StoreRule, Long> NOTICED_LAST_BY =
      Map.of(
          StoreRule.DRIFT, 172L,
          StoreRule.STATUS_UNCHANGED, 2332L,
          StoreRule.RENEWAL_CONFIRMED, 258L,
          StoreRule.HEIRS_WAIT, 153L,
          StoreRule.FIRST_READING, 1087L,
          StoreRule.ALL_AGREE, 117L,
          StoreRule.HEARD_WITHOUT_STORE, 222L,
          StoreRule.WAIT_AFTER_FULL, 240L);

  /**
   * Walks hardly ever need the others: {@code LeadershipTest}, {@code LeavingMachineTest}, {@code
   * AttemptTest}.
   */
  static Stream<StoreRule> rules() {
    return Arrays.stream(StoreRule.values()).filter(it -> !it.isRare());
  }

  @Test
  void oneLeaderAtATimeAndOneOnceTheFaultsEnd() {
    var reports = walk(0, FIXED);

    var marks = new Marks();
    reports.forEach(it -> marks.add(it.marks()));
    System.out.println("reached: " + marks);
    assertThat(Arrays.stream(StoreMark.values()).filter(it -> !it.isRare() && marks.count(it) == 0))
        .as("situations that no walk reached")
        .isEmpty();
  }

  @Test
  void nothingUnsafeHappensInWalksThatNobodyHasSeen() throws IOException, InterruptedException {
    var first = FreshSeeds.first(FRESH);
    System.out.printf("matriarch simulate --store --seed %d --seeds %d%n", first, FRESH);

    assertThat(walk(first, FRESH)).hasSize(FRESH);
  }

  private static List<WalkReport> walk(long first, int many) {
    var reports =
        LongStream.range(first, first + many)
            .parallel()
            .mapToObj(seed -> Walk.withEtcd(seed, Optional.empty(), Optional.empty()))
            .toList();
    assertThat(reports.stream().filter(it -> it.failure().isPresent()).findFirst())
        .as("to replay it: matriarch simulate --store --trace --seed …")
        .isEmpty();
    return reports;
  }

  @ParameterizedTest
  @MethodSource("rules")
  void walksNoticeThatARuleIsOff(StoreRule rule) {
    var last = NOTICED_LAST_BY.getOrDefault(rule, 0L);
    var noticedBy =
        LongStream.concat(LongStream.of(last), LongStream.range(0, WITHOUT_A_RULE))
            .filter(seed -> isNoticed(seed, rule))
            .findFirst();

    assertThat(noticedBy).as("a walk that notices that %s is off", rule).isPresent();
    System.out.printf("%s is noticed by seed %d%n", rule, noticedBy.getAsLong());
  }

  private static boolean isNoticed(long seed, StoreRule rule) {
    return Walk.withEtcd(seed, Optional.of(rule), Optional.empty())
        .failure()
        .filter(it -> it.kind() == WalkReport.Kind.VIOLATION)
        .isPresent();
  }
}
