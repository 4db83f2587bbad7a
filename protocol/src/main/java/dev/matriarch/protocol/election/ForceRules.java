package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ForcedFetch;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;

/**
 * A forced failover waives the proof that the candidate has every commit, but not the WAL of the
 * voters that answer. The candidate fetches that first, for as long as its position advances.
 *
 * <p>For example, the leader a dies in a pause, and an operator forces b, which lags behind c. Both
 * standbys are fenced, b streams the missing WAL from c, and no commit is lost. If b cannot connect
 * to c, it proposes its first record ten seconds later without that WAL.
 */
final class ForceRules {
  /** How long a fetch may make no progress, in rounds of one second. */
  private static final int STANDSTILL_ROUNDS = 10;

  /** How long the candidate waits for voters beyond a quorum, in rounds. */
  private static final int ABSENT_ROUNDS = 2;

  private ForceRules() {}

  static void onForce(Transition turn, String reason, boolean fetches) {
    if (turn.hasLeader() || !turn.local.promotable()) {
      return;
    }
    turn.becomeFollower(turn.now, "an operator forced an election"); // answers pending requests
    var fetch =
        fetches
            ? Optional.of(new ForcedFetch(turn.now, Optional.empty(), turn.now))
            : Optional.<ForcedFetch>empty();
    // Only fenced standbys have exact positions and can fetch, so asynchronous mode is fenced too.
    CandidateRules.prepare(
        turn,
        ElectionRole.Purpose.Lead.forced(reason, turn.now).withFetch(fetch),
        fetches || turn.isSynchronous(),
        Optional.empty());
  }

  /**
   * Repeats a forced campaign in a newer term, after another campaign has overtaken it. The members
   * keep campaigning even if none can win, whereas the operator asks only once. It is always safe
   * to start a campaign.
   *
   * @return false if there is no forced campaign, or its time is over
   */
  static boolean restart(Transition turn) {
    if (turn.role instanceof ElectionRole.Preparing preparing
        && preparing.purpose() instanceof ElectionRole.Purpose.Lead lead
        && lastProgress(lead).filter(it -> !turn.reached(endOfPatience(turn, it))).isPresent()
        && !turn.hasLeader()) {
      CandidateRules.prepare(turn, lead, preparing.fence(), Optional.empty());
      return true;
    }
    return false;
  }

  /** Whether this is the campaign of another standby, which no operator has asked for. */
  static boolean isOrdinary(Transition turn, ElectionMessage.Prepare prepare) {
    return !prepare.ballot().candidate().equals(turn.self())
        && !prepare.ordered()
        && prepare.primaryOn().isEmpty();
  }

  /** Why the candidate does not win yet; empty once there is nothing more to wait for. */
  static Optional<WinCheck> obstacle(
      Transition turn, ClusterRecord adopted, ElectionRole.Preparing preparing, ForcedFetch fetch) {
    var promises = preparing.promises().values();
    if (turn.reached(endOfPatience(turn, fetch)) && !hasAdvanced(turn, fetch)) {
      // The fetch is no longer ordered. Only the fence that ends it shows whether it has advanced.
      return FenceRules.isFencedFor(turn, preparing.ballot())
              && !turn.local.replication().fetching()
          ? Optional.empty()
          : Optional.of(new WinCheck.Waits());
    }
    if (turn.position().isEmpty()) {
      return Optional.of(new WinCheck.Waits());
    }
    var best = FirstRecord.holderOfMostWal(turn, adopted, promises);
    if (best.isPresent()) {
      return Optional.of(new WinCheck.Behind(best.get()));
    }
    var isProven =
        adopted.sync().isPresent()
            && SynchronousWinRules.obstacle(turn, adopted, adopted.sync().get(), promises)
                .isEmpty();
    return isProven || hasAllPositions(turn, preparing, promises)
        ? Optional.empty()
        : Optional.of(new WinCheck.Waits());
  }

  private static boolean hasAllPositions(
      Transition turn,
      ElectionRole.Preparing preparing,
      Collection<ElectionMessage.Promise> promises) {
    var absentUntil = preparing.startedAt().plus(rounds(turn, ABSENT_ROUNDS));
    return promises.stream().noneMatch(ElectionMessage.Promise::unmeasured)
        && (preparing.promises().keySet().containsAll(turn.allNodes())
            || LatencyRules.isOver(turn, absentUntil));
  }

  /**
   * Notes progress, and keeps the voters from starting an election, which would end the fetch.
   * Unlike other campaigns, this one can be won by the passing of time alone.
   */
  static void tick(Transition turn) {
    if (!(turn.role instanceof ElectionRole.Preparing preparing)
        || !(preparing.purpose() instanceof ElectionRole.Purpose.Lead lead)
        || lead.fetch().isEmpty()) {
      return;
    }
    var before = lead.fetch().get();
    var fetch = hasAdvanced(turn, before) ? before.advanced(turn.now, turn.position()) : before;
    if (turn.reached(fetch.announceAt())) {
      DetectionRules.inquire(turn);
      fetch = fetch.announcedUntil(turn.now.plus(turn.timing().resend()));
    }
    var next = preparing.withPurpose(lead.withFetch(Optional.of(fetch)));
    turn.role = next;
    if (turn.reached(endOfPatience(turn, fetch))
        && !turn.isSynchronous()
        && WinRules.adopted(turn, next).isEmpty()) {
      // Too few voters could be fenced, which asynchronous mode does not require of them.
      CandidateRules.prepare(
          turn, ElectionRole.Purpose.Lead.forced(lead.reason(), turn.now), Optional.empty());
    } else if (turn.local.promotable()) {
      WinRules.tryWin(turn, next);
    }
  }

  /** When the campaign fails, because it has no quorum or the fetch cannot be ended. */
  static Duration deadline(Transition turn, ForcedFetch fetch) {
    return endOfPatience(turn, fetch).plus(rounds(turn, STANDSTILL_ROUNDS));
  }

  private static Duration endOfPatience(Transition turn, ForcedFetch fetch) {
    return endOfPatience(turn, fetch.advancedAt());
  }

  private static Duration endOfPatience(Transition turn, Duration lastProgress) {
    return lastProgress.plus(rounds(turn, STANDSTILL_ROUNDS));
  }

  /** Empty if the campaign is not forced. */
  private static Optional<Duration> lastProgress(ElectionRole.Purpose.Lead lead) {
    return lead.fetch().map(ForcedFetch::advancedAt).or(lead::forcedAt);
  }

  private static boolean hasAdvanced(Transition turn, ForcedFetch fetch) {
    var position = turn.position();
    return position.isPresent()
        && (fetch.reached().isEmpty() || position.get().compareTo(fetch.reached().get()) > 0);
  }

  private static Duration rounds(Transition turn, int count) {
    return turn.timing().roundTimeout().multipliedBy(count);
  }
}
