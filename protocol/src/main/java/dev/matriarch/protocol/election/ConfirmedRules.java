package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.Confirmed;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Collection;
import java.util.Optional;

/**
 * Voters remember how much WAL the synchronous standbys have confirmed, and a winner must have it.
 * {@link SynchronousWinRules} implies this, unless a standby has lost WAL without noticing.
 *
 * <p>For example, b has confirmed 120 while c lags at 100. The host of b is reverted to a snapshot
 * at 80, with its voter state, and the leader a dies. The positions alone would elect c. But c has
 * heard of 120 in a heartbeat, so the cluster waits for a.
 */
final class ConfirmedRules {
  private ConfirmedRules() {}

  /** The leader repeats the highest position, which a restarted voter has forgotten. */
  static Optional<Confirmed> forHeartbeat(Transition turn, ClusterRecord chosen) {
    remember(
        turn, turn.local.replication().confirmed().map(it -> new Confirmed(chosen.term(), it)));
    return turn.leaderContact.confirmed();
  }

  static void remember(Transition turn, Optional<Confirmed> heard) {
    turn.leaderContact = turn.leaderContact.withConfirmed(heard);
  }

  /**
   * Why a candidate that has the WAL of the read quorum cannot win; empty if it can. A voter
   * outside the synchronous set may still have the missing WAL.
   */
  static Optional<WinCheck> obstacle(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    return turn.leaderContact
        .confirmed()
        .filter(it -> it.isRequiredBy(adopted))
        .map(Confirmed::position)
        .filter(it -> !reaches(turn.position(), it))
        .map(missing ->
            promises.stream()
                .filter(it -> it.fenced() && !it.from().equals(turn.self()))
                .filter(it -> reaches(FirstRecord.position(it, adopted), missing))
                .max(SynchronousWinRules.BY_POSITION)
                .<WinCheck>map(WinCheck.Behind::new)
                .orElseGet(WinCheck.Waits::new));
  }

  private static boolean reaches(Optional<Position> end, Position confirmed) {
    return end.filter(it -> it.compareTo(confirmed) >= 0).isPresent();
  }
}
