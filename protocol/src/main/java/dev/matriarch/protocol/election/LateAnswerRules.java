package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;

/**
 * Lets an answer complete a round that has timed out, until a newer election begins. This is as
 * safe as a longer timeout: in between, the candidate has at most asked for pre-votes, which bind
 * no voter.
 */
final class LateAnswerRules {
  private LateAnswerRules() {}

  /**
   * Ends the round. It ends for good if an operator is told that it failed, as with a caretaker or
   * a forced failover, or if it takes a lease from a running primary.
   */
  static void timeOut(
      Transition turn,
      ElectionRole.Purpose purpose,
      Optional<ElectionRole.PreviousLease> previousLease,
      String reason) {
    var staysOpen =
        purpose instanceof ElectionRole.Purpose.Lead lead
            && !lead.acceptsLoss()
            && previousLease.isEmpty();
    turn.latency = turn.latency.withTimedOut(Optional.of(turn.role).filter(_ -> staysOpen));
    CandidateRules.backOff(turn, reason);
  }

  /** Runs {@code count} in the round that timed out, if that is the round of {@code ballot}. */
  static void onAnswer(Transition turn, Ballot ballot, Runnable count) {
    var timedOut = turn.latency.timedOut().filter(it -> ballotOf(it).equals(Optional.of(ballot)));
    if (timedOut.isEmpty()) {
      count.run();
      return;
    }
    turn.latency = turn.latency.withTimedOut(Optional.empty());
    if (!isStillOpen(turn, ballot)) {
      return;
    }
    var meanwhile = turn.role;
    turn.role = timedOut.get();
    count.run();
    if (turn.role.getClass() == timedOut.get().getClass()
        && ballotOf(turn.role).equals(Optional.of(ballot))) {
      // The round is still incomplete, and must not delay the next one.
      turn.latency = turn.latency.withTimedOut(Optional.of(turn.role));
      turn.role = meanwhile;
    }
  }

  private static boolean isStillOpen(Transition turn, Ballot ballot) {
    return turn.highestTerm == ballot.term()
        && FenceRules.fenceFor(turn).orElse(turn.voter.promised()).equals(ballot)
        && !turn.hasLeader()
        && CandidateRules.canCampaign(turn);
  }

  private static Optional<Ballot> ballotOf(ElectionRole role) {
    return switch (role) {
      case ElectionRole.Preparing it -> Optional.of(it.ballot());
      case ElectionRole.Accepting it -> Optional.of(it.proposal().value().version().ballot());
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Leading _ ->
          Optional.empty();
    };
  }
}
