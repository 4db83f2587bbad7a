package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;

/**
 * How long the prepare or accept round of this node's campaign is open.
 *
 * <p>An answer can complete a round that has timed out, until a newer election begins. This is as
 * safe as a longer timeout: in between, the candidate has at most asked for pre-votes, which bind
 * no voter.
 */
final class RoundRules {
  private RoundRules() {}

  /**
   * Backs off. The round ends for good if an operator is told that it failed, as with a caretaker
   * or a forced failover, or if it takes a lease from a running primary.
   */
  static void timeOut(
      Transition turn,
      ElectionRole.Purpose purpose,
      Optional<ElectionRole.PreviousLease> previousLease,
      String reason) {
    var round = turn.role;
    CandidateRules.backOff(turn, reason);
    if (purpose instanceof ElectionRole.Purpose.Lead lead
        && !lead.acceptsLoss()
        && previousLease.isEmpty()) {
      turn.lateRound = Optional.of(round);
    }
  }

  /** The round in which an answer for {@code ballot} counts. */
  static Optional<ElectionRole> open(Transition turn, Ballot ballot) {
    return isRoundOf(turn.role, ballot)
        ? Optional.of(turn.role)
        : turn.lateRound.filter(it -> isRoundOf(it, ballot) && awaits(turn, ballot));
  }

  /** Stores the {@link #open} round. One that has timed out must not delay the next one. */
  static void update(Transition turn, Ballot ballot, ElectionRole round) {
    if (isRoundOf(turn.role, ballot)) {
      turn.role = round;
    } else {
      turn.lateRound = Optional.of(round);
    }
  }

  /** Whether this node's campaign for {@code ballot} has ended, in whatever way. */
  static boolean hasEnded(Transition turn, Ballot ballot) {
    return !isRoundOf(turn.role, ballot)
        && turn.lateRound.filter(it -> isRoundOf(it, ballot)).isEmpty();
  }

  private static boolean awaits(Transition turn, Ballot ballot) {
    return turn.highestTerm == ballot.term()
        && FenceRules.fenceFor(turn).orElse(turn.voter.promised()).equals(ballot)
        && !turn.hasLeader()
        && CandidateRules.canCampaign(turn);
  }

  private static boolean isRoundOf(ElectionRole role, Ballot ballot) {
    return switch (role) {
      case ElectionRole.Preparing it -> it.ballot().equals(ballot);
      case ElectionRole.Accepting it -> it.proposal().value().version().ballot().equals(ballot);
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Leading _ ->
          false;
    };
  }
}
