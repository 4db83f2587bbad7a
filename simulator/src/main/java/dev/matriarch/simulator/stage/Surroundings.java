package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The optional features of a run. They use separate random numbers, so that the rest of the run
 * does not depend on them.
 *
 * @param policy the policy for the real planner of the synchronous set; if empty, leaders pick
 *     random sets, which makes harder cases
 * @param replayMaxUs the longest replay at a start, during which the end of the WAL is unknown
 * @param archive whether standbys restore WAL from an archive
 * @param handPromotions whether operators promote standbys, or run them as primaries, without the
 *     agents
 * @param lastResorts whether leaders resign, and operators force failovers
 * @param pauses whether operators occasionally pause the cluster
 * @param majorityLost whether all hosts but one fail for long, and an operator recovers the cluster
 *     from that one
 */
public record Surroundings(
    Optional<SyncPolicy> policy,
    long replayMaxUs,
    boolean archive,
    boolean handPromotions,
    boolean lastResorts,
    boolean pauses,
    boolean majorityLost) {

  public static final Surroundings PLAIN =
      new Surroundings(Optional.empty(), 0, false, false, false, false, false);

  private static final long REPLAY_MAX_US = 800_000;

  /**
   * Draws the features. A mutation gets only those that it needs, because it then shows soonest.
   */
  public static Surroundings drawn(Dice dice, Setup setup, Mutation mutation) {
    if (setup.isOnlyDisturbed()) {
      var mode = dice.of(List.of(SyncMode.PRIORITY, SyncMode.QUORUM));
      var policy =
          new SyncPolicy(mode, false, 1, OptionalLong.empty(), Duration.ofMillis(500))
              .with(strictness(dice));
      return new Surroundings(Optional.of(policy), 0, false, false, false, false, false);
    }
    if (mutation == Mutation.FULL_REPLAY_NOT_AWAITED) {
      return new Surroundings(Optional.empty(), REPLAY_MAX_US, false, false, false, false, false);
    }
    if (mutation.needsWalFaults() || mutation == Mutation.REWOUND_WITHOUT_KEEPING_WAL) {
      var quorum =
          new SyncPolicy(SyncMode.QUORUM, true, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD);
      return new Surroundings(Optional.of(quorum), 0, false, false, false, false, false);
    }
    if (mutation == Mutation.BACKLOG_NOT_ARCHIVED || mutation == Mutation.UNARCHIVED_WAL_REMOVED) {
      return new Surroundings(Optional.empty(), 0, true, false, false, false, false);
    }
    if (mutation == Mutation.HAND_PROMOTED_DATA_COUNT
        || mutation == Mutation.FIRST_TIMELINE_EXEMPT) {
      return new Surroundings(Optional.empty(), 0, false, true, false, false, false);
    }
    if (mutation == Mutation.PROMISED_IN_A_PAUSE || mutation == Mutation.RESUMED_UNGUARDED) {
      return new Surroundings(Optional.empty(), 0, false, false, false, true, false);
    }
    if (mutation == Mutation.RECOVERED_UNHEARD || mutation == Mutation.RECOVERED_UNLISTED) {
      return new Surroundings(Optional.empty(), 0, false, false, false, false, true);
    }
    if (mutation == Mutation.SECOND_SITE_OPTIONAL
        || mutation == Mutation.CONFIRMED_WAL_FORGOTTEN
        || mutation == Mutation.PARTIAL_RECORD_CONFIRMED
        || mutation == Mutation.LAST_STANDBY_GIVEN_UP
        || mutation == Mutation.SLOW_STANDBY_GIVEN_UP
        || mutation == Mutation.REWOUND_WHILE_COUNTED_ON
        || mutation == Mutation.FIRST_LEADER_ALONE
        || mutation == Mutation.DEMOTED_WITHOUT_WAITING) {
      return new Surroundings(Optional.of(policy(dice)), 0, false, false, false, false, false);
    }
    if (mutation != Mutation.NONE) {
      return PLAIN;
    }
    var planned = setup.synchronous() && dice.hits(0.5);
    return new Surroundings(
        planned ? Optional.of(policy(dice)) : Optional.empty(),
        dice.hits(0.4) ? REPLAY_MAX_US : 0,
        dice.hits(0.4),
        dice.hits(0.25),
        dice.hits(0.2),
        dice.hits(0.25),
        dice.hits(0.1));
  }

  public static SyncPolicy policy(Dice dice) {
    return new SyncPolicy(
        dice.of(List.of(SyncMode.PRIORITY, SyncMode.QUORUM)),
        strictness(dice),
        (int) dice.between(1, 2),
        dice.hits(0.3) ? OptionalLong.of(dice.between(50, 1000)) : OptionalLong.empty(),
        Duration.ofMillis(dice.between(100, 1000)),
        Placement.ANYWHERE,
        SyncPolicy.CATCH_UP_TIMEOUT);
  }

  private static Strictness strictness(Dice dice) {
    return dice.of(List.of(Strictness.values()));
  }
}
