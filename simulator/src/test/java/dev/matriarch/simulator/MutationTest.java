package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A rule whose absence goes unnoticed is either not needed or not tested.
 *
 * <p>Some are noticed by one walk in thousands, so the walk that did so last is tried first; any
 * other of the first {@value #SEEDS} will do. {@link MutationSceneTest} has the rules that walks do
 * not show.
 */
class MutationTest {
  private static final long SEEDS = 20_000;

  private static final Map<Mutation, Long> NOTICED_LAST_BY = new EnumMap<>(Mutation.class);

  static {
    NOTICED_LAST_BY.put(Mutation.GUARDIAN_TOLD_WHAT_REMAINS, 222L);
    NOTICED_LAST_BY.put(Mutation.PROMOTION_WITHOUT_LEAVE, 195L);
    NOTICED_LAST_BY.put(Mutation.LOST_STORE_KEEPS_ITS_ID, 43L);
    NOTICED_LAST_BY.put(Mutation.LEASE_FROM_THE_ANSWER, 108L);
    NOTICED_LAST_BY.put(Mutation.LEASE_FROM_A_MINORITY, 79L);
    NOTICED_LAST_BY.put(Mutation.BEAT_NUMBERS_REPEAT, 99L);
    NOTICED_LAST_BY.put(Mutation.LONGER_TTL_BEFORE_CHOSEN, 28L);
    NOTICED_LAST_BY.put(Mutation.SILENCE_OF_THE_PRESENT_TTL, 26L);
    NOTICED_LAST_BY.put(Mutation.PROMISED_IN_A_PAUSE, 110L);
    NOTICED_LAST_BY.put(Mutation.RESUMED_UNGUARDED, 155L);
    NOTICED_LAST_BY.put(Mutation.RECOVERED_UNHEARD, 26L);
    NOTICED_LAST_BY.put(Mutation.ACCEPTS_AN_OLDER_BALLOT, 173L);
    NOTICED_LAST_BY.put(Mutation.OUTGOING_VOTERS_NOT_ASKED, 92L);
    NOTICED_LAST_BY.put(Mutation.MAXIMUM_LAG_IGNORED, 143L);
    NOTICED_LAST_BY.put(Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING, 190L);
    NOTICED_LAST_BY.put(Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION, 136L);
    NOTICED_LAST_BY.put(Mutation.GRANTS_DESPITE_A_NEWER_PROMISE, 216L);
    NOTICED_LAST_BY.put(Mutation.BETTER_WAL_NOT_FETCHED, 409L);
    NOTICED_LAST_BY.put(Mutation.FETCHED_UNDER_A_NEWER_PROMISE, 912L);
    NOTICED_LAST_BY.put(Mutation.FOLLOWS_UNMEASURED, 51L);
    NOTICED_LAST_BY.put(Mutation.LOST_STORE_KEEPS_ITS_DATA, 3022L);
    NOTICED_LAST_BY.put(Mutation.STREAMED_TIMELINE_FORGOTTEN, 27L);
    NOTICED_LAST_BY.put(Mutation.PROVEN_BEFORE_IN_FORCE, 217L);
    NOTICED_LAST_BY.put(Mutation.NO_CATCH_UP, 1009L);
    NOTICED_LAST_BY.put(Mutation.CONSUMERS_DO_NOT_WAIT, 16L);
    NOTICED_LAST_BY.put(Mutation.AWAITED_SLOT_RESERVES_WAL, 16L);
    NOTICED_LAST_BY.put(Mutation.SLOT_COPIES_IGNORED, 14L);
    NOTICED_LAST_BY.put(Mutation.UNFENCED_PROMISE_COUNTS, 50L);
    NOTICED_LAST_BY.put(Mutation.SECOND_SITE_OPTIONAL, 19L);
    NOTICED_LAST_BY.put(Mutation.DEMOTED_WITHOUT_WAITING, 12L);
    NOTICED_LAST_BY.put(Mutation.NO_RESUME_SCRIPT, 75L);
    NOTICED_LAST_BY.put(Mutation.ADDRESS_FOR_THE_WHOLE_LEASE, 17L);
    NOTICED_LAST_BY.put(Mutation.RELEASED_WITH_THE_ADDRESS, 8L);
    NOTICED_LAST_BY.put(Mutation.REPLACED_BESIDE_A_PRIMARY, 10L);
    NOTICED_LAST_BY.put(Mutation.ADOPTED_BEFORE_CHOSEN, 71L);
    NOTICED_LAST_BY.put(Mutation.LINKED_WITHOUT_THE_CHECKPOINT, 5L);
    NOTICED_LAST_BY.put(Mutation.UPGRADED_WITHOUT_STANDBYS, 7L);
  }

  static Stream<Mutation> mutations() {
    return Rulebook.all().stream().filter(it -> !it.isRare()).map(Rulebook.Rule::off);
  }

  @ParameterizedTest
  @MethodSource("mutations")
  void walksNoticeThatARuleIsOff(Mutation mutation) {
    var last = NOTICED_LAST_BY.getOrDefault(mutation, 0L);
    var noticedBy =
        LongStream.concat(LongStream.of(last), LongStream.range(0, SEEDS))
            .filter(seed -> isNoticed(seed, mutation))
            .findFirst();
    assertThat(noticedBy).as("a walk that notices " + mutation).isPresent();
    System.out.printf("%s is noticed by seed %d%n", mutation, noticedBy.getAsLong());
  }

  private static boolean isNoticed(long seed, Mutation mutation) {
    return Walk.report(seed, mutation, Optional.empty())
        .failure()
        .filter(it -> mutation.isNoticedBy(it.kind()))
        .isPresent();
  }
}
