package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A rule whose absence goes unnoticed is either not needed or not tested.
 *
 * <p>Some rules are needed by one run in thousands, so each has a known seed. {@code
 * MutationSceneTest} has the rules that random runs do not detect.
 */
@Tag("simulation")
class MutationTest {
  /** Seed 0 detects the rules that are not listed. */
  private static final Map<Mutation, Long> SEEDS = new EnumMap<>(Mutation.class);

  static {
    SEEDS.put(Mutation.BOOTSTRAP_IGNORES_UNKNOWN_WAL, 23L);
    SEEDS.put(Mutation.RELEASED_BEFORE_STOPPED, 16L);
    SEEDS.put(Mutation.SOURCE_NEVER_DIVERGES, 6L);
    SEEDS.put(Mutation.PROMISES_DESPITE_ITS_GRANT, 1L);
    SEEDS.put(Mutation.STOPPED_BEFORE_THE_PAUSE, 2L);
    SEEDS.put(Mutation.BETTER_WAL_IGNORED, 6L);
    SEEDS.put(Mutation.READ_QUORUM_ONE_SMALLER, 85L);
    SEEDS.put(Mutation.DEMOTED_WITHOUT_WAITING, 4L);
    SEEDS.put(Mutation.GUARDIAN_WITHOUT_MARGIN, 64L);
    SEEDS.put(Mutation.RESTORED_ON_A_USED_TIMELINE, 7L);
    SEEDS.put(Mutation.REPLACED_DATA_COUNTS, 5L);
    SEEDS.put(Mutation.RESUMED_WITHOUT_A_PRIMARY, 2L);
    SEEDS.put(Mutation.GUARDIAN_TOLD_WHAT_REMAINS, 1082L);
    SEEDS.put(Mutation.PROMOTION_WITHOUT_LEAVE, 86L);
    SEEDS.put(Mutation.LOST_STORE_KEEPS_ITS_ID, 315L);
    SEEDS.put(Mutation.LEASE_FROM_THE_ANSWER, 198L);
    SEEDS.put(Mutation.LEASE_FROM_A_MINORITY, 51L);
    SEEDS.put(Mutation.BEAT_NUMBERS_REPEAT, 76L);
    SEEDS.put(Mutation.LONGER_TTL_BEFORE_CHOSEN, 35L);
    SEEDS.put(Mutation.SILENCE_OF_THE_PRESENT_TTL, 41L);
    SEEDS.put(Mutation.PROMISED_IN_A_PAUSE, 107L);
    SEEDS.put(Mutation.RESUMED_UNGUARDED, 2700L);
    SEEDS.put(Mutation.RECOVERED_UNHEARD, 31L);
    SEEDS.put(Mutation.ACCEPTS_AN_OLDER_BALLOT, 187L);
    SEEDS.put(Mutation.OUTGOING_VOTERS_NOT_ASKED, 12L);
    SEEDS.put(Mutation.MAXIMUM_LAG_IGNORED, 48L);
    SEEDS.put(Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING, 30L);
    SEEDS.put(Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION, 826L);
    SEEDS.put(Mutation.GRANTS_DESPITE_A_NEWER_PROMISE, 174L);
    SEEDS.put(Mutation.BETTER_WAL_NOT_FETCHED, 371L);
    SEEDS.put(Mutation.FETCHED_UNDER_A_NEWER_PROMISE, 38L);
    SEEDS.put(Mutation.FOLLOWS_UNMEASURED, 210L);
    SEEDS.put(Mutation.LOST_STORE_KEEPS_ITS_DATA, 2232L);
    SEEDS.put(Mutation.STREAMED_TIMELINE_FORGOTTEN, 25L);
    SEEDS.put(Mutation.PROVEN_BEFORE_IN_FORCE, 109L);
    SEEDS.put(Mutation.NO_CATCH_UP, 293L);
    SEEDS.put(Mutation.CONSUMERS_DO_NOT_WAIT, 16L);
    SEEDS.put(Mutation.AWAITED_SLOT_RESERVES_WAL, 4L);
    SEEDS.put(Mutation.SLOT_COPIES_IGNORED, 23L);
    SEEDS.put(Mutation.UNFENCED_PROMISE_COUNTS, 21L);
    SEEDS.put(Mutation.SECOND_SITE_OPTIONAL, 14L);
    SEEDS.put(Mutation.NO_RESUME_SCRIPT, 103L);
    SEEDS.put(Mutation.ADDRESS_FOR_THE_WHOLE_LEASE, 8L);
    SEEDS.put(Mutation.RELEASED_WITH_THE_ADDRESS, 16L);
    SEEDS.put(Mutation.REPLACED_BESIDE_A_PRIMARY, 25L);
    SEEDS.put(Mutation.ADOPTED_BEFORE_CHOSEN, 44L);
    SEEDS.put(Mutation.LINKED_WITHOUT_THE_CHECKPOINT, 8L);
    SEEDS.put(Mutation.UPGRADED_WITHOUT_STANDBYS, 7L);
    SEEDS.put(Mutation.EVIDENCE_IGNORED, 1L);
    SEEDS.put(Mutation.SUSPECTS_WHILE_CUT_OFF, 12L);
    SEEDS.put(Mutation.DRIFT_NOT_SUBTRACTED, 39L);
    SEEDS.put(Mutation.NO_GRANT_ON_ACCEPT, 4L);
    SEEDS.put(Mutation.NO_SILENCE_AFTER_RESTART, 14L);
    SEEDS.put(Mutation.DOES_NOT_STAND_AGAIN, 20L);
    SEEDS.put(Mutation.FOUNDED_BESIDE_DATA, 52L);
    SEEDS.put(Mutation.PROMISE_NOT_SAVED, 200L);
    SEEDS.put(Mutation.OWN_RECORD_ADOPTED, 32L);
    SEEDS.put(Mutation.TIMELINE_FROM_OWN_DATA, 1L);
    SEEDS.put(Mutation.INHERITS_WITH_LESS_WAL, 48L);
    SEEDS.put(Mutation.FENCED_WITHOUT_STOPPING_THE_STREAM, 41L);
    SEEDS.put(Mutation.WINNER_DOES_NOT_JOIN, 10L);
    SEEDS.put(Mutation.PROMOTED_WITHOUT_THE_SETTING, 21L);
    SEEDS.put(Mutation.FULL_REPLAY_NOT_AWAITED, 36L);
    SEEDS.put(Mutation.HAND_PROMOTED_DATA_COUNT, 12L);
    SEEDS.put(Mutation.CHILD_STAYS_WITH_ITS_PARENT, 7L);
    SEEDS.put(Mutation.RECORD_BEFORE_POSTGRES, 103L);
    SEEDS.put(Mutation.POSTGRES_BEFORE_RECORD, 30L);
    SEEDS.put(Mutation.LOST_SLOT_RECREATED, 8L);
  }

  static Stream<Rulebook.Rule> rules() {
    return Rulebook.all().stream().filter(it -> !it.isRare());
  }

  @ParameterizedTest
  @MethodSource("rules")
  void aRunDetectsThatARuleIsDisabled(Rulebook.Rule rule) {
    long seed = SEEDS.getOrDefault(rule.off(), 0L);

    var failure = SimulationRun.report(seed, rule.off(), Optional.empty()).failure();

    assertThat(failure.filter(it -> rule.off().isNoticedBy(it.kind())))
        .withFailMessage(
            "seed %d no longer detects %s. Find another with: matriarch simulate --without %s"
                + " --seeds 20000 --jobs 2",
            seed, rule.off(), rule.name())
        .isPresent();
  }
}
