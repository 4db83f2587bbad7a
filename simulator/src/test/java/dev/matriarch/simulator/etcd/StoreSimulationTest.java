package dev.matriarch.simulator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.Runs;
import dev.matriarch.simulator.SimulationRun;
import dev.matriarch.simulator.etcd.mutation.StoreRule;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mark.SlotMark;
import dev.matriarch.simulator.mark.StoreMark;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates clusters that use etcd. {@link StoreReferee} has the invariants, and {@link
 * StoreRecovery} what must follow the faults.
 */
class StoreSimulationTest {
  private static final int FIRST_SEEDS = 100;
  private static final int ALL_SEEDS = 700;

  /** Seed 0 detects the rules that are not listed. */
  private static final Map<StoreRule, Long> SEEDS = new EnumMap<>(StoreRule.class);

  static {
    SEEDS.put(StoreRule.DRIFT, 5196L);
    SEEDS.put(StoreRule.STATUS_UNCHANGED, 1892L);
    SEEDS.put(StoreRule.RENEWAL_CONFIRMED, 410L);
    SEEDS.put(StoreRule.HEIRS_WAIT, 153L);
    SEEDS.put(StoreRule.FIRST_READING, 1087L);
    SEEDS.put(StoreRule.ALL_AGREE, 54L);
    SEEDS.put(StoreRule.HEARD_WITHOUT_STORE, 48L);
    SEEDS.put(StoreRule.WAIT_AFTER_FULL, 406L);
    SEEDS.put(StoreRule.TOLD_TIMELINE, 60L);
    SEEDS.put(StoreRule.OWN_LEADERSHIP, 14L);
    SEEDS.put(StoreRule.MARK_STAYS, 42L);
    SEEDS.put(StoreRule.KNOWS_IT_LEFT, 42L);
    SEEDS.put(StoreRule.BOOTSTRAP_POSITION, 2L);
    SEEDS.put(StoreRule.VOTES, 17L);
    SEEDS.put(StoreRule.SET_OF_HEIR, 61L);
  }

  /**
   * The rules that random runs detect. {@code LeadershipTest}, {@code LeavingMachineTest} and
   * {@code AttemptTest} cover the others.
   */
  static Stream<StoreRule> rules() {
    return Arrays.stream(StoreRule.values()).filter(it -> !it.isRare());
  }

  @Test
  void theFirstSeedsPassAndExerciseEveryFeature() {
    var marks = Runs.withEtcd(LongStream.range(0, FIRST_SEEDS));

    assertThat(Feature.withEtcd()).allMatch(it -> marks.runsWith(it) > 0);
  }

  @Test
  @Tag("simulation")
  void theRemainingSeedsPassAndReachEverySituation() {
    var marks = Runs.withEtcd(LongStream.range(FIRST_SEEDS, ALL_SEEDS));

    System.out.println("reached: " + marks);
    Runs.assertReached(marks, StoreMark.values(), SlotMark.values());
  }

  @Test
  void aRunPassesInWhichTheAgentPlansToTerminateAWalSender() {
    var marks = Runs.withEtcd(LongStream.of(348079446064348L));

    assertThat(marks.count(SlotMark.SENDER_TERMINATION_PLANNED)).isPositive();
  }

  @ParameterizedTest
  @MethodSource("rules")
  @Tag("simulation")
  void aRunDetectsThatARuleIsDisabled(StoreRule rule) {
    long seed = SEEDS.getOrDefault(rule, 0L);

    var failure = SimulationRun.withEtcd(seed, Optional.of(rule), Optional.empty()).failure();

    assertThat(failure.filter(it -> it.kind() == RunReport.Kind.VIOLATION))
        .withFailMessage(
            "seed %d no longer detects %s. Find another with: matriarch simulate --store"
                + " --without %s --seeds 20000 --jobs 2",
            seed, rule, rule.text())
        .isPresent();
  }
}
