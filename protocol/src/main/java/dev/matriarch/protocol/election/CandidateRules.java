package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.timeline.WalLoss;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The candidate's side of an election: pre-vote and ranking ({@link PreVoteRules}), the prepare
 * phase (this class), and the accept phase ({@link WinRules}).
 */
final class CandidateRules {
  private CandidateRules() {}

  static void tick(Transition turn) {
    switch (turn.role) {
      case ElectionRole.Idle(var tryAfter) -> whenIdle(turn, tryAfter);
      case ElectionRole.PreVoting preVoting -> PreVoteRules.whenPreVoting(turn, preVoting);
      case ElectionRole.Waiting(var until, var reason) -> {
        if (turn.hasLeader() || !canCampaign(turn)) {
          turn.role = new ElectionRole.Idle(turn.now);
        } else if (turn.reached(until)) {
          prepare(turn, ElectionRole.Purpose.Lead.because(reason), Optional.empty());
        }
      }
      case ElectionRole.Preparing preparing -> {
        whenPreparing(turn, preparing);
        ForceRules.tick(turn);
      }
      case ElectionRole.Accepting accepting -> WinRules.whenAccepting(turn, accepting);
      case ElectionRole.Leading _ -> {}
    }
  }

  private static void whenIdle(Transition turn, Duration tryAfter) {
    if (!turn.reached(tryAfter) || turn.hasLeader() || !canCampaign(turn)) {
      return;
    }
    var blocked = turn.blockedFor(turn.self());
    if (isIncumbent(turn, turn.voter.record())) {
      // For example, the agent has restarted beside its primary. It skips the pre-vote: it needs a
      // new lease before the guardian stops PostgreSQL.
      prepare(
          turn,
          ElectionRole.Purpose.Lead.because("its PostgreSQL runs as primary"),
          Optional.empty());
    } else if (SuccessionRules.isPendingSuccessor(turn)) {
      SuccessionRules.takeOver(turn);
    } else if (PauseRules.mayCampaign(turn)
        && !SuccessionRules.mustDefer(turn)
        && !LatencyRules.awaitsCandidate(turn)
        && blocked.compareTo(turn.timing().rankStep()) < 0) {
      PreVoteRules.begin(turn);
    }
  }

  /**
   * Whether this node is eligible as far as it knows; the promises may still show otherwise. Data
   * on a later timeline than the record's is no obstacle, because the local record may be outdated.
   */
  static boolean canCampaign(Transition turn) {
    var local = turn.local;
    if (missedRecovery(turn)
        || turn.voter.record().filter(it -> it.memberList().hasRemoved(turn.self())).isPresent()) {
      return false;
    }
    if (!local.promotable()) {
      return PauseRules.isIncumbent(turn);
    }
    var known = turn.voter.record().filter(it -> it.systemIdentifier().isPresent());
    if (known.isEmpty()) {
      return true;
    }
    var record = known.get();
    if (record.sync().isPresent()) {
      return local.hasDataOf(record) && turn.position().isPresent();
    }
    return local.hasDataOf(record)
        && local.position().isPresent()
        && (isIncumbent(turn, known) || isWithinMaximumLag(turn, record));
  }

  /**
   * Whether a {@link MajorityRecovery} has taken place whose record this node does not have yet.
   */
  private static boolean missedRecovery(Transition turn) {
    var own = turn.voter.record().map(ClusterRecord::term).orElse(0L);
    var highestSeen = Math.max(turn.highestTerm, turn.voter.promised().term());
    return MajorityRecovery.count(highestSeen) > MajorityRecovery.count(own);
  }

  /**
   * Asynchronous mode: whether this node is within {@code maximum_lag_on_failover} of the position
   * that the last leader reported. A position on a timeline that no record has assigned comes from
   * a manual promotion. It is ignored, because it would disqualify every other node.
   */
  static boolean isWithinMaximumLag(Transition turn, ClusterRecord record) {
    return turn.leaderContact
        .leaderPosition()
        .filter(it -> it.timeline() <= record.timeline() && !record.hasGivenUp(it.timeline()))
        .filter(it -> loss(turn.local.position(), it, record) > turn.local.lagMaxBytes())
        .isEmpty();
  }

  static long loss(Optional<Position> mine, Position other, ClusterRecord record) {
    return mine.map(it -> WalLoss.bytes(it, other, record.history())).orElse(Long.MAX_VALUE);
  }

  /**
   * Whether this node is the incumbent: the last elected leader, with a primary that is still
   * running on the record's timeline. An incumbent is re-elected without a new timeline.
   */
  static boolean isIncumbent(Transition turn, Optional<ClusterRecord> known) {
    return known
        .filter(it -> it.elected().equals(Optional.of(turn.self())))
        .filter(it -> turn.local.primaryOn().equals(Optional.of(it.timeline())))
        .isPresent();
  }

  static void prepare(
      Transition turn,
      ElectionRole.Purpose purpose,
      Optional<ElectionRole.PreviousLease> previousLease) {
    prepare(turn, purpose, turn.isSynchronous(), previousLease);
  }

  static void prepare(
      Transition turn,
      ElectionRole.Purpose purpose,
      boolean fence,
      Optional<ElectionRole.PreviousLease> previousLease) {
    if (missedRecovery(turn)) {
      var reason =
          "the cluster was recovered without this member, which is waiting for the new cluster"
              + " record";
      if (purpose instanceof ElectionRole.Purpose.Caretaker(var request)) {
        turn.decided(request.id(), new ElectionEffect.Verdict.Refused(reason));
      }
      turn.becomeFollower(turn.now.plus(turn.timing().roundTimeout()).plus(turn.jitter), reason);
      return;
    }
    var ballot = nextBallot(turn);
    turn.observeTerm(ballot.term());
    turn.role =
        new ElectionRole.Preparing(
            ballot, purpose, turn.now, Map.of(), Map.of(), fence, previousLease);
    turn.sendToAll(prepareMessage(turn, ballot, purpose, fence));
  }

  private static ElectionMessage.Prepare prepareMessage(
      Transition turn, Ballot ballot, ElectionRole.Purpose purpose, boolean fence) {
    return new ElectionMessage.Prepare(
        ballot,
        turn.local.primaryOn(),
        fence,
        PauseRules.isRequestedByOperator(purpose),
        ReplacementRules.isRequested(purpose));
  }

  /** A ballot with a term above every term that this node has seen. */
  static Ballot nextBallot(Transition turn) {
    var term = Math.max(turn.highestTerm, turn.voter.promised().term()) + 1;
    return new Ballot(term, turn.self(), turn.voter.store());
  }

  static void onPromise(Transition turn, ElectionMessage.Promise promise) {
    ConfirmedRules.remember(turn, promise.confirmed());
    if (RoundRules.open(turn, promise.ballot()).orElse(null)
        instanceof ElectionRole.Preparing preparing) {
      var promises = new HashMap<>(preparing.promises());
      promises.put(promise.from(), promise);
      var more =
          new ElectionRole.Preparing(
              preparing.ballot(),
              preparing.purpose(),
              preparing.startedAt(),
              OrderedCopy.map(promises),
              preparing.askAgainAt(),
              preparing.fence(),
              preparing.previousLease());
      RoundRules.update(turn, promise.ballot(), more);
      WinRules.tryWin(turn, more);
    }
  }

  static void onRefused(Transition turn, ElectionMessage.Refused refused) {
    if (!(turn.role instanceof ElectionRole.Preparing preparing)
        || !preparing.ballot().equals(refused.refused())) {
      return;
    }
    if (refused.retryAfterMs() == 0) {
      if (!ForceRules.restart(turn)) {
        backOff(turn, "another member started a newer election");
      }
      return;
    }
    var askAgain = new HashMap<>(preparing.askAgainAt());
    askAgain.put(refused.from(), turn.now.plusMillis(refused.retryAfterMs()));
    turn.role =
        new ElectionRole.Preparing(
            preparing.ballot(),
            preparing.purpose(),
            preparing.startedAt(),
            preparing.promises(),
            OrderedCopy.map(askAgain),
            preparing.fence(),
            preparing.previousLease());
  }

  private static void whenPreparing(Transition turn, ElectionRole.Preparing preparing) {
    if (LatencyRules.isOver(turn, endOfRound(turn, preparing))) {
      RoundRules.timeOut(
          turn,
          preparing.purpose(),
          preparing.previousLease(),
          PauseRules.whyResumeTimedOut(turn, preparing)
              .orElse("a majority of the members did not vote"));
      return;
    }
    var askAgain = new HashMap<>(preparing.askAgainAt());
    for (var node : turn.allNodes()) {
      var at = askAgain.getOrDefault(node, preparing.startedAt().plus(turn.timing().resend()));
      if (!preparing.promises().containsKey(node) && turn.reached(at)) {
        askAgain.put(node, turn.now.plus(turn.timing().resend()));
        turn.send(
            node, prepareMessage(turn, preparing.ballot(), preparing.purpose(), preparing.fence()));
      }
    }
    turn.role =
        new ElectionRole.Preparing(
            preparing.ballot(),
            preparing.purpose(),
            preparing.startedAt(),
            preparing.promises(),
            OrderedCopy.map(askAgain),
            preparing.fence(),
            preparing.previousLease());
  }

  private static Duration endOfRound(Transition turn, ElectionRole.Preparing preparing) {
    if (preparing.purpose() instanceof ElectionRole.Purpose.Lead lead && lead.fetch().isPresent()) {
      return ForceRules.deadline(turn, lead.fetch().get());
    }
    var round =
        SuccessionRules.isCampaigningSuccessor(turn)
            ? Succession.prepareTimeout(turn.timing())
            : turn.timing().roundTimeout();
    return preparing
        .startedAt()
        .plus(round.multipliedBy(WinRules.fetch(turn).isPresent() ? 10 : 1));
  }

  /**
   * Abandons the campaign for a random time, so that two candidates do not collide again. An
   * incumbent waits only for the jitter.
   */
  static void backOff(Transition turn, String reason) {
    var step = turn.timing().rankStep();
    var delay =
        isIncumbent(turn, turn.voter.record())
            ? turn.jitter
            : step.plus(turn.jitter.multipliedBy(4));
    turn.becomeFollower(turn.now.plus(delay), reason);
  }

  /**
   * Campaigns at once, because the candidate that this node voted for has less WAL and has
   * withdrawn. This only saves time: it is always safe to start a campaign.
   */
  static void onYield(Transition turn, ElectionMessage.Yield it) {
    if (turn.voter.promised().equals(it.ballot())
        && turn.role instanceof ElectionRole.Idle
        && !turn.hasLeader()
        && canCampaign(turn)) {
      prepare(
          turn,
          ElectionRole.Purpose.Lead.because("the leader is lost, and a candidate has less WAL"),
          Optional.empty());
    }
  }
}
