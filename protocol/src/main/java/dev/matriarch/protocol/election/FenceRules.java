package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * Fencing in synchronous mode: a node stops receiving and writing WAL <i>before</i> it promises.
 *
 * <p>A candidate with enough promises therefore knows that the old primary can acknowledge no
 * further commit, whatever that primary believes and whatever the clocks show. The order is always:
 * fence PostgreSQL, save the promise, reply. In any other order a standby could confirm a commit
 * beyond the position in its promise, and the winner could lack that commit.
 *
 * <p>The fence lasts, across restarts, until the node has stored a record at or above its promise
 * and that record's leader is the primary on the record's timeline or is being promoted to it.
 *
 * <p>For example, a is cut off from the candidate c, but its standby b still streams. If b promised
 * at position 100 and were fenced afterward, it could confirm a commit at 120, and c would win with
 * 100. Fenced first, b reports 120, and c has to get that WAL before it wins.
 */
final class FenceRules {
  private FenceRules() {}

  /** Whether PostgreSQL must be fenced before this node promises. */
  static boolean mustFence(Transition turn, ElectionMessage.Prepare prepare) {
    return !streamsFromCandidate(turn, prepare) && !isCandidatesPrimary(turn, prepare);
  }

  /**
   * A standby of the candidate's own primary needs no fence: it confirms commits to no other node.
   */
  private static boolean streamsFromCandidate(Transition turn, ElectionMessage.Prepare prepare) {
    var source = prepare.primaryOn().map(it -> new WalSource(prepare.ballot().candidate(), it));
    return source.isPresent()
        && turn.local.replication().streamsFrom().equals(source)
        && !turn.voter.fenced();
  }

  private static boolean isCandidatesPrimary(Transition turn, ElectionMessage.Prepare prepare) {
    return prepare.ballot().candidate().equals(turn.self()) && turn.local.primaryOn().isPresent();
  }

  /** Whether this node gets WAL from no node other than the candidate of the promised ballot. */
  static boolean hasNoOtherWalSource(Transition turn, Ballot promised) {
    var candidate = promised.candidate();
    return turn.voter.fenced()
        || (candidate.equals(turn.self()) && turn.local.primaryOn().isPresent())
        || turn.local
            .replication()
            .streamsFrom()
            .filter(it -> it.node().equals(candidate))
            .isPresent();
  }

  static boolean isFencedFor(Transition turn, Ballot ballot) {
    return turn.local.replication().fencedFor().equals(Optional.of(ballot));
  }

  /** Whether the promised position is where the data ends. Rewound data may be past kept WAL. */
  static boolean isExact(Transition turn, Ballot ballot) {
    return turn.voter.fenced()
        && isFencedFor(turn, ballot)
        && turn.local.replication().kept().isEmpty();
  }

  /** The ballot that PostgreSQL has to be fenced for. */
  static Optional<Ballot> fenceFor(Transition turn) {
    return turn.fencing
        .map(ElectionState.Fencing::ballot)
        .or(() -> turn.voter.fenced() ? Optional.of(turn.voter.promised()) : Optional.empty());
  }

  /**
   * Whether the leader has yet to report its new timeline. A standby that did not vote waits for
   * the same heartbeat as the fenced ones.
   */
  static boolean awaitsTimeline(Transition turn) {
    return turn.isSynchronous()
        && turn.voter.leader().filter(it -> !it.equals(turn.self())).isPresent()
        && !turn.leaderContact
            .leaderPosition()
            .map(Position::timeline)
            .equals(turn.voter.record().map(ClusterRecord::timeline));
  }

  static void onLocal(Transition turn, LocalPostgres local) {
    var before = turn.promisedPosition();
    var known = turn.local.replication().incarnation();
    var hasFetched = !local.replication().covers().equals(turn.local.replication().covers());
    turn.local = local;
    IncarnationRules.onLocal(turn, known);
    turn.fencing
        .map(ElectionState.Fencing::ballot)
        .filter(it -> isFencedFor(turn, it))
        .ifPresent(it -> VoterRules.promiseFenced(turn, it));
    if ((hasFetched || !turn.promisedPosition().equals(before))
        && turn.promisedPosition().isPresent()
        && mustUpdatePromise(turn)) {
      VoterRules.sendPromise(turn, turn.voter.promised());
    }
  }

  /**
   * Whether a changed WAL position must be sent under the existing promise. A fenced standby's
   * position advances by replay. An incumbent's advances because its primary keeps writing; without
   * the update, its standbys would appear to be ahead of it.
   */
  private static boolean mustUpdatePromise(Transition turn) {
    var promised = turn.voter.promised();
    return turn.voter.fenced()
        ? isFencedFor(turn, promised)
        : turn.role instanceof ElectionRole.Preparing preparing
            && preparing.ballot().equals(promised)
            && turn.local.primaryOn().isPresent();
  }

  /** Lifts the fence, because the stored record has an active leader. */
  static void unfence(Transition turn) {
    withdrawRequest(turn);
    if (turn.voter.fenced()) {
      turn.voter = turn.voter.fenced(false);
    }
  }

  /**
   * After each step, keeps this node from promising the ballot of its abandoned campaign, which
   * would force the winner into a re-election. The fence of an earlier promise stays.
   */
  static void withdrawAbandonedRequest(Transition turn) {
    if (turn.fencing
        .map(ElectionState.Fencing::ballot)
        .filter(it -> it.candidate().equals(turn.self()) && RoundRules.hasEnded(turn, it))
        .isPresent()) {
      withdrawRequest(turn);
    }
  }

  /** The term of a withdrawn request is never promised: see {@link VoterRules#onPrepare}. */
  private static void withdrawRequest(Transition turn) {
    turn.fencing.ifPresent(it -> turn.unfencedTerm = it.ballot().term());
    turn.fencing = Optional.empty();
  }
}
