package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * Who campaigns when after a leader has named a successor. {@link Succession} defines the order.
 *
 * <p>For example, a stops its primary at position 3/500 and names b. If b has the final record of a
 * and WAL up to 3/500, no voter could report more, so b proposes its first record at once. If it
 * still has only 3/480 after one rank step, it campaigns in synchronous mode, and otherwise
 * declines.
 */
final class SuccessionRules {
  private SuccessionRules() {}

  static boolean isPendingSuccessor(Transition turn) {
    return isSuccessor(turn, false);
  }

  /**
   * Whether this node has begun to campaign as the named successor, which gives it a longer round.
   */
  static boolean isCampaigningSuccessor(Transition turn) {
    return isSuccessor(turn, true);
  }

  private static boolean isSuccessor(Transition turn, boolean taken) {
    return turn.leaderContact
        .succession()
        .filter(it -> it.successor().equals(turn.self()) && it.started() == taken)
        .isPresent();
  }

  static boolean isOldLeader(Transition turn) {
    return turn.leaderContact.succession().filter(it -> it.from().equals(turn.self())).isPresent();
  }

  /** Whether this node must still wait for the successor or the old leader to campaign. */
  static boolean mustDefer(Transition turn) {
    return turn.leaderContact
        .succession()
        .filter(it -> !it.successor().equals(turn.self()))
        .filter(it ->
            !LatencyRules.isOver(turn, it.at().plus(it.campaignDelay(turn.self(), turn.timing()))))
        .isPresent();
  }

  /**
   * Takes over as the named successor, without a pre-vote. If possible the successor inherits the
   * leadership, without a prepare phase either; it waits one rank step for the last WAL.
   *
   * <p>Otherwise it campaigns. In synchronous mode it always does, because the fenced voters report
   * what it is missing. In asynchronous mode a successor that still lacks WAL declines, so that the
   * old leader goes first and no commit is lost.
   */
  static void takeOver(Transition turn) {
    var switchover = turn.leaderContact.succession().orElseThrow();
    var walWaitIsOver = turn.reached(switchover.walDeadline(turn.timing()));
    if (maySkipPrepare(turn, switchover) && hasFinalWal(turn, switchover)) {
      // This replaces the position in a promise: without it, a later loss of WAL would go
      // unnoticed.
      turn.voter =
          turn.voter.reporting(turn.isSynchronous() ? switchover.walEnd() : Optional.empty());
      WinRules.inherit(turn, switchover.from(), markStarted(turn, switchover));
    } else if (walWaitIsOver || !maySkipPrepare(turn, switchover)) {
      campaignOrDecline(turn, switchover, walWaitIsOver);
    }
  }

  private static void campaignOrDecline(
      Transition turn, Succession switchover, boolean walWaitIsOver) {
    if (turn.isSynchronous() || hasReportedWal(turn, switchover)) {
      var reason = markStarted(turn, switchover);
      CandidateRules.prepare(turn, ElectionRole.Purpose.Lead.because(reason), Optional.empty());
    } else if (walWaitIsOver) {
      turn.leaderContact = turn.leaderContact.releasedBy(Optional.of(switchover.declined()));
    }
  }

  /** Whether this node is the successor, and may be waiting only for a fresh WAL position. */
  static boolean awaitsWal(Transition turn) {
    return isPendingSuccessor(turn)
        && turn.leaderContact
            .succession()
            .filter(it -> !turn.reached(it.walDeadline(turn.timing())))
            .isPresent();
  }

  private static String markStarted(Transition turn, Succession switchover) {
    turn.leaderContact = turn.leaderContact.releasedBy(Optional.of(switchover.asStarted()));
    return turn.leaderContact.appendReleaseReason("the leader handed over");
  }

  /**
   * Whether a prepare phase would reveal nothing new: this node has the old leader's final record
   * and has seen no later term.
   *
   * <p>The old leader must also have written on its own timeline. A leader that steps down before
   * its promotion has not ended the previous timeline: other nodes may have more of it, and the
   * previous primary may still be running, even on this node.
   */
  private static boolean maySkipPrepare(Transition turn, Succession switchover) {
    var timeline = turn.voter.record().map(ClusterRecord::timeline);
    return switchover.walEnd().map(Position::timeline).equals(timeline)
        && turn.voter.record().filter(ClusterRecord::followsSource).isEmpty()
        // A primary with that timeline number was promoted manually, and has other WAL.
        && !turn.local.primaryOn().equals(timeline)
        && switchover
            .finalVersion()
            .filter(it -> it.equals(turn.voter.version()))
            .filter(it -> it.ballot().term() + 1 == CandidateRules.nextBallot(turn).term())
            .isPresent();
  }

  /**
   * Whether this node has all WAL of the old leader. That leader was the only writer and has
   * stopped, so fenced voters could not report more.
   */
  private static boolean hasFinalWal(Transition turn, Succession switchover) {
    var end = switchover.walEnd().orElseThrow();
    return turn.position()
        .filter(it -> it.timeline() == end.timeline() && it.compareTo(end) >= 0)
        .isPresent();
  }

  /** Whether this node has reached the old leader's final, or else last reported, position. */
  private static boolean hasReportedWal(Transition turn, Succession switchover) {
    var known = turn.voter.record();
    return known.isEmpty()
        || switchover
            .walEnd()
            .or(turn.leaderContact::leaderPosition)
            .filter(it -> CandidateRules.loss(turn.local.position(), it, known.get()) > 0)
            .isEmpty();
  }

  /**
   * A successor that inquires in a new term is still saving its record, so the others keep waiting.
   */
  static void onPreVote(Transition turn, ElectionMessage.PreVote preVote) {
    if (preVote.round() == ElectionMessage.PreVote.INQUIRY
        && preVote.knownTerm() > turn.voter.promised().term()) {
      turn.leaderContact
          .succession()
          .filter(it -> it.successor().equals(preVote.from()))
          .ifPresent(it ->
              turn.leaderContact =
                  turn.leaderContact.releasedBy(Optional.of(it.renewedAt(turn.now))));
    }
  }

  /** Lets the successor try again, since its WAL position may now have reached the old leader's. */
  static void onLocal(Transition turn) {
    if (turn.role instanceof ElectionRole.Idle && isPendingSuccessor(turn)) {
      CandidateRules.tick(turn); // at once, because clients are waiting
    }
  }

  /**
   * Whether {@code other} ranks higher. A leader that has stepped down wins ties in WAL position.
   */
  static boolean outranks(Transition turn, Candidacy other, Candidacy mine) {
    return other.outranks(mine) && !(isOldLeader(turn) && other.position().equals(mine.position()));
  }

  /**
   * How long a voter for {@code ballot} refrains from campaigning. A named successor gets longer.
   */
  static Duration voterBackOff(Transition turn, Ballot ballot, Duration otherwise) {
    return turn.leaderContact
        .succession()
        .filter(it -> it.successor().equals(ballot.candidate()))
        .map(it -> it.backOffFor(turn.self(), turn.timing()))
        .orElse(otherwise);
  }
}
