package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Optional;
import java.util.Set;

/**
 * What a paused cluster leaves to its operators: who leads.
 *
 * <p>Its primary may run without a lease, also while no agent does. So a majority of the voters,
 * which has stored that the cluster is paused, promises to nobody else, unless an operator wants
 * that. And the pause ends only once the primary is bound to a lease again: the leader's guardian
 * gets the deadline first; where nobody leads, the last leader has to say that it is no primary.
 */
final class PauseRules {
  private PauseRules() {}

  private static Optional<ClusterRecord> paused(Transition turn) {
    return turn.voter.record().filter(ClusterRecord::isPaused);
  }

  /**
   * Whether this node may begin to stand although its PostgreSQL is no primary: after a switchover,
   * for which the old one has stopped.
   */
  static boolean mayStand(Transition turn) {
    return paused(turn).isEmpty() || turn.hearing.released();
  }

  /** A primary that is left to run goes on to lead, also where nobody would elect it anew. */
  static boolean goesOn(Transition turn) {
    return CandidateRules.goesOn(turn, paused(turn));
  }

  /** Whether an operator wants that candidacy. */
  static boolean isOrdered(ElectionRole.Purpose purpose) {
    return switch (purpose) {
      case ElectionRole.Purpose.Lead(_, var acceptsLoss) -> acceptsLoss;
      case ElectionRole.Purpose.Care _, ElectionRole.Purpose.Inherit _ -> true;
    };
  }

  /** Whether this voter keeps its promise from a candidate, for the sake of the primary. */
  static boolean refuses(Transition turn, ElectionMessage.Prepare prepare) {
    var record = paused(turn);
    if (record.isEmpty() || goesOn(record.get(), prepare)) {
      return false;
    }
    var isLooking = turn.local.hasData().isEmpty();
    var isWanted = prepare.ordered() || turn.hearing.released();
    return !isWanted || isLooking || goesOn(turn);
  }

  /** Whether the leader goes on, beside a primary that somebody has made here by hand. */
  static boolean letsGoOn(Transition turn, ElectionMessage.Prepare prepare) {
    return !goesOn(turn) && paused(turn).filter(it -> goesOn(it, prepare)).isPresent();
  }

  /** Also one that was elected after the record that is stored here. */
  private static boolean goesOn(ClusterRecord record, ElectionMessage.Prepare prepare) {
    var isElected = record.elected().equals(Optional.of(prepare.ballot().candidate()));
    var least = isElected ? record.timeline() : record.timeline() + 1;
    return prepare.primaryOn().filter(it -> it >= least).isPresent();
  }

  private static boolean isEndedBy(ClusterRecord record, RecordChange change) {
    return record.isPaused() && !change.apply(record).isPaused();
  }

  /** Whether the guardian has to get its deadline back before a leader proposes that. */
  static boolean awaitsGuardian(
      Transition turn, ClusterRecord record, ElectionRole.Request request) {
    return isEndedBy(record, request.change())
        && !turn.local.guardedFor().equals(Optional.of(request.id()));
  }

  /**
   * The change that awaits that, or is on its way. A leader that stands again may win with what it
   * had proposed last: then the deadline stays, too.
   */
  static Optional<Long> guardFor(Transition turn) {
    return switch (turn.standing) {
      case ElectionRole.Leading leading ->
          leading
              .proposal()
              .flatMap(ElectionRole.Proposal::request)
              .or(() -> leading.queue().stream().findFirst())
              .filter(it -> isEndedBy(leading.chosen().record(), it.change()))
              .map(ElectionRole.Request::id);
      case ElectionRole.Preparing _, ElectionRole.Accepting _ ->
          turn.local.guardedFor().filter(_ -> paused(turn).isEmpty());
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          Optional.empty();
    };
  }

  /** Why nobody but a leader can make that change of a paused cluster now. */
  static Optional<String> whyNot(Transition turn, RecordChange change) {
    var record = paused(turn);
    if (record.isEmpty()) {
      return Optional.empty();
    }
    if (!isEndedBy(record.get(), change)) {
      return Optional.of("the cluster is paused and has no leader. Resume it first.");
    }
    return goesOn(turn)
        ? Optional.of(
            "this member is running as primary and is about to become the leader. Try again.")
        : Optional.empty();
  }

  /** What keeps a pause from being ended, for the operator. */
  static Optional<String> whyInVain(Transition turn, ElectionRole.Preparing preparing) {
    return preparing.purpose() instanceof ElectionRole.Purpose.Care(var request)
        ? paused(turn)
            .filter(it -> isEndedBy(it, request.change()))
            .flatMap(ClusterRecord::elected)
            .filter(it -> !preparing.promises().containsKey(it))
            .map(it ->
                "%s was the last leader, and its PostgreSQL may still be running as primary. Start its agent, or fail over to another member."
                    .formatted(it))
        : Optional.empty();
  }

  /** Whether the last leader has not said yet that its PostgreSQL is no primary any more. */
  static boolean awaitsLastLeader(
      Transition turn, ClusterRecord adopted, RecordChange change, Set<NodeId> promised) {
    return isEndedBy(adopted, change)
        && (CandidateRules.goesOn(turn, Optional.of(adopted))
            || adopted.elected().filter(it -> !promised.contains(it)).isPresent());
  }
}
