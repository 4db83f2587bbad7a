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
    NOTICED_LAST_BY.put(Mutation.RELEASED_BEFORE_STOPPED, 22L);
    NOTICED_LAST_BY.put(Mutation.LEASE_FROM_THE_ANSWER, 56L);
    NOTICED_LAST_BY.put(Mutation.LEASE_FROM_A_MINORITY, 60L);
    NOTICED_LAST_BY.put(Mutation.BEAT_NUMBERS_REPEAT, 39L);
    NOTICED_LAST_BY.put(Mutation.SILENCE_OF_THE_PRESENT_TTL, 26L);
    NOTICED_LAST_BY.put(Mutation.DOES_NOT_STAND_AGAIN, 54L);
    NOTICED_LAST_BY.put(Mutation.PROMISED_IN_A_PAUSE, 93L);
    NOTICED_LAST_BY.put(Mutation.RESUMED_UNGUARDED, 458L);
    NOTICED_LAST_BY.put(Mutation.RECOVERED_UNHEARD, 29L);
    NOTICED_LAST_BY.put(Mutation.FOUNDED_BESIDE_DATA, 121L);
    NOTICED_LAST_BY.put(Mutation.PROMISE_NOT_SAVED, 767L);
    NOTICED_LAST_BY.put(Mutation.ACCEPTS_AN_OLDER_BALLOT, 96L);
    NOTICED_LAST_BY.put(Mutation.OUTGOING_VOTERS_NOT_ASKED, 270L);
    NOTICED_LAST_BY.put(Mutation.MAXIMUM_LAG_IGNORED, 179L);
    NOTICED_LAST_BY.put(Mutation.INHERITS_WITH_LESS_WAL, 22L);
    NOTICED_LAST_BY.put(Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION, 260L);
    NOTICED_LAST_BY.put(Mutation.FENCED_WITHOUT_STOPPING_THE_STREAM, 367L);
    NOTICED_LAST_BY.put(Mutation.READ_QUORUM_ONE_SMALLER, 748L);
    NOTICED_LAST_BY.put(Mutation.BETTER_WAL_NOT_FETCHED, 176L);
    NOTICED_LAST_BY.put(Mutation.FETCHED_UNDER_A_NEWER_PROMISE, 41L);
    NOTICED_LAST_BY.put(Mutation.PROMOTED_WITHOUT_THE_SETTING, 144L);
    NOTICED_LAST_BY.put(Mutation.FOLLOWS_UNMEASURED, 1399L);
    NOTICED_LAST_BY.put(Mutation.STREAMED_TIMELINE_FORGOTTEN, 153L);
    NOTICED_LAST_BY.put(Mutation.POSTGRES_BEFORE_RECORD, 1381L);
    NOTICED_LAST_BY.put(Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING, 4391L);
    NOTICED_LAST_BY.put(Mutation.GRANTS_DESPITE_A_NEWER_PROMISE, 4871L);
    NOTICED_LAST_BY.put(Mutation.NO_CATCH_UP, 3120L);
    NOTICED_LAST_BY.put(Mutation.LOST_STORE_KEEPS_ITS_DATA, 272L);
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
