package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A rule whose absence goes unnoticed is either not needed or not tested.
 *
 * <p>Random runs must detect most rules. Those that need hundreds of runs have a script instead, in
 * {@code MutationSceneTest}, {@code MutationScriptTest} or {@code EtcdMutationTest}.
 */
@Tag("simulation")
class MutationTest {
  private static final Set<Mutation> SCRIPTED =
      EnumSet.of(
          Mutation.ACCEPTS_AN_OLDER_BALLOT,
          Mutation.BEAT_NUMBERS_REPEAT,
          Mutation.BETTER_WAL_NOT_FETCHED,
          Mutation.FETCHED_UNDER_A_NEWER_PROMISE, // see SynchronousWinRulesTest
          Mutation.FOLLOWS_UNMEASURED,
          Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION,
          Mutation.GRANTS_DESPITE_A_NEWER_PROMISE,
          Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING,
          Mutation.LEASE_FROM_A_MINORITY,
          Mutation.LEASE_FROM_THE_ANSWER,
          Mutation.LOST_STORE_KEEPS_ITS_DATA,
          Mutation.LOST_STORE_KEEPS_ITS_ID,
          Mutation.NO_CATCH_UP,
          Mutation.OUTGOING_VOTERS_NOT_ASKED,
          Mutation.PROMISED_IN_A_PAUSE,
          Mutation.PROMISE_NOT_SAVED,
          Mutation.PROMOTED_WITHOUT_THE_SETTING);

  private static final Set<EtcdRule> SCRIPTED_WITH_ETCD =
      EnumSet.of(
          EtcdRule.DRIFT,
          EtcdRule.FIRST_READING,
          EtcdRule.HEARD_WITHOUT_STORE,
          EtcdRule.HEIRS_WAIT,
          EtcdRule.RENEWAL_CONFIRMED,
          EtcdRule.STATUS_UNCHANGED,
          EtcdRule.TOLD_TIMELINE,
          EtcdRule.WAIT_AFTER_FULL);

  static Stream<Rulebook.Rule> rules() {
    return Rulebook.all().stream().filter(it -> !it.isRare() && !SCRIPTED.contains(it.off()));
  }

  static Stream<EtcdRule> rulesWithEtcd() {
    return Stream.of(EtcdRule.values())
        .filter(it -> !it.isRare() && !SCRIPTED_WITH_ETCD.contains(it));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void aRunDetectsThatARuleIsDisabled(Rulebook.Rule rule) throws IOException {
    assertDetected(
        rule.name(),
        seed ->
            SimulationRun.report(seed, rule.off(), Optional.empty())
                .failure()
                .filter(it -> rule.off().isNoticedBy(it.kind()))
                .isPresent());
  }

  @ParameterizedTest
  @MethodSource("rulesWithEtcd")
  void aRunWithEtcdDetectsThatARuleIsDisabled(EtcdRule rule) throws IOException {
    assertDetected(
        "etcd/" + rule.text(),
        seed ->
            SimulationRun.withEtcd(seed, Optional.of(rule), Optional.empty())
                .failure()
                .filter(it -> rule.isNoticedBy(it.kind()))
                .isPresent());
  }

  private static void assertDetected(String rule, LongPredicate detects) throws IOException {
    assertThat(new MutationSeeds().find(rule, detects))
        .withFailMessage(
            "none of %d runs detects that %s is disabled. Aim the faults at it, or write a script.",
            MutationSeeds.SEARCHED, rule)
        .isPresent();
  }
}
