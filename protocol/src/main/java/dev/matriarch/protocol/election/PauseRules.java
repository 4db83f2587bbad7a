package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Optional;
import java.util.Set;

/**
 * Leadership in a paused cluster (maintenance mode).
 *
 * <p>During a pause the primary may run without a lease, even without an agent. Voters that have
 * stored the pause therefore promise to no other node, unless an operator requests it.
 *
 * <p>The pause ends only when no primary can outlive a lease. A leader first gives its guardian the
 * deadline again. Without a leader, the last leader must confirm that it runs no primary.
 *
 * <p>For example, the agent of the leader a is stopped in a pause, and its primary keeps running.
 * The grants of b and c expire, but neither campaigns. An operator's resume at b fails although b
 * and c are a majority, because a has not promised. The operator has to start the agent of a, or
 * force a failover.
 */
final class PauseRules {
  private PauseRules() {}

  private static Optional<ClusterRecord> paused(Transition turn) {
    return turn.voter.record().filter(ClusterRecord::isPaused);
  }

  /**
   * Whether a node without a primary may campaign. In a pause it may only after a lease release,
   * which shows that the old primary has stopped.
   */
  static boolean mayCampaign(Transition turn) {
    return paused(turn).isEmpty() || turn.leaderContact.released();
  }

  /**
   * Whether this node is the incumbent of a paused cluster, which is re-elected even if it is not
   * promotable.
   */
  static boolean isIncumbent(Transition turn) {
    return CandidateRules.isIncumbent(turn, paused(turn));
  }

  /** Whether an operator has requested the campaign. */
  static boolean isRequestedByOperator(ElectionRole.Purpose purpose) {
    return switch (purpose) {
      case ElectionRole.Purpose.Lead lead -> lead.acceptsLoss();
      case ElectionRole.Purpose.Caretaker _, ElectionRole.Purpose.Inherit _ -> true;
    };
  }

  /**
   * Whether this voter refuses because the cluster is paused. It never refuses the incumbent. Any
   * other candidate needs an operator's request or a lease release. Even then the voter refuses if
   * it is the incumbent itself or has not inspected its data yet, because the last leader's promise
   * is taken as proof that its primary has stopped. A hand-back admits only the last leader.
   */
  static boolean refuses(Transition turn, ElectionMessage.Prepare prepare) {
    var record = paused(turn);
    if (record.filter(it -> it.excludesAsLeader(prepare.ballot().candidate())).isPresent()) {
      return true;
    }
    if (record.isEmpty() || isIncumbent(record.get(), prepare)) {
      return false;
    }
    var isUninspected = turn.local.hasData().isEmpty();
    var isAllowed = prepare.ordered() || turn.leaderContact.released();
    return !isAllowed || isUninspected || isIncumbent(turn);
  }

  /**
   * Whether the incumbent of a paused cluster gets this vote despite a manually promoted local
   * primary.
   */
  static boolean admitsIncumbent(Transition turn, ElectionMessage.Prepare prepare) {
    return !isIncumbent(turn) && paused(turn).filter(it -> isIncumbent(it, prepare)).isPresent();
  }

  /** Whether the candidate is the incumbent, possibly of a later record than {@code record}. */
  private static boolean isIncumbent(ClusterRecord record, ElectionMessage.Prepare prepare) {
    var isElected = record.elected().equals(Optional.of(prepare.ballot().candidate()));
    var least = isElected ? record.timeline() : record.timeline() + 1;
    return prepare.primaryOn().filter(it -> it >= least).isPresent();
  }

  private static boolean isEndedBy(ClusterRecord record, RecordChange change) {
    return record.isPaused() && !change.apply(record).isPaused();
  }

  /** Whether the request ends a pause, and must wait until the guardian has a deadline again. */
  static boolean awaitsGuardian(
      Transition turn, ClusterRecord record, ElectionRole.Request request) {
    return isEndedBy(record, request.change())
        && !turn.local.guardedFor().equals(Optional.of(request.id()));
  }

  /**
   * The ID of the queued or proposed request that ends the pause. The guardian keeps its deadline
   * during a re-election too, because the leader may adopt its own last proposal.
   */
  static Optional<Long> guardFor(Transition turn) {
    return switch (turn.role) {
      case ElectionRole.Leading leading ->
          leading
              .proposal()
              .flatMap(ElectionRole.Proposal::request)
              .or(() -> leading.queue().stream().findFirst())
              .filter(it -> isEndedBy(leading.chosen().record(), it.change()))
              .map(ElectionRole.Request::id);
      case ElectionRole.Preparing _, ElectionRole.Accepting _ ->
          paused(turn).isEmpty() ? turn.local.guardedFor() : Optional.empty();
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          Optional.empty();
    };
  }

  /** Why the pause prevents a caretaker from making the change; empty if it does not. */
  static Optional<String> whyNot(Transition turn, RecordChange change) {
    var record = paused(turn);
    if (record.isEmpty()) {
      return Optional.empty();
    }
    if (!isEndedBy(record.get(), change)) {
      return Optional.of("the cluster is paused and has no leader. Resume it first.");
    }
    return isIncumbent(turn)
        ? Optional.of(
            "this member is running as primary and is about to become the leader. Try again.")
        : Optional.empty();
  }

  /** Explains to the operator that a resume timed out for lack of the last leader's promise. */
  static Optional<String> whyResumeTimedOut(Transition turn, ElectionRole.Preparing preparing) {
    return preparing.purpose() instanceof ElectionRole.Purpose.Caretaker(var request)
        ? paused(turn)
            .filter(it -> isEndedBy(it, request.change()))
            .flatMap(MajorityRecovery::lastLeader)
            .filter(it -> !preparing.promises().containsKey(it))
            .map(it ->
                "%s was the last leader, and its PostgreSQL may still be running as primary. Start its agent, or fail over to another member. If its agent is running, see `matriarch list`."
                    .formatted(it))
        : Optional.empty();
  }

  /** Whether the change ends a pause while the last leader may still be running a primary. */
  static boolean awaitsLastLeader(
      Transition turn, ClusterRecord adopted, RecordChange change, Set<NodeId> promised) {
    return isEndedBy(adopted, change)
        && (CandidateRules.isIncumbent(turn, Optional.of(adopted))
            || MajorityRecovery.lastLeader(adopted)
                .filter(it -> !promised.contains(it))
                .isPresent());
  }
}
