package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.HandOver;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;

/** Who stands when after a leader has handed over: the order that {@link HandOver} says. */
final class HandOverRules {
  private HandOverRules() {}

  static boolean isHeir(Transition turn) {
    return isSuccessor(turn, false);
  }

  /** Whether it has stood because of a hand-over: that may take longer than another candidacy. */
  static boolean hasSucceeded(Transition turn) {
    return isSuccessor(turn, true);
  }

  private static boolean isSuccessor(Transition turn, boolean taken) {
    return turn.hearing
        .handOver()
        .filter(it -> it.successor().equals(turn.self()) && it.taken() == taken)
        .isPresent();
  }

  static boolean hasHandedOver(Transition turn) {
    return turn.hearing.handOver().filter(it -> it.from().equals(turn.self())).isPresent();
  }

  /** Whether others go first. */
  static boolean keepsBack(Transition turn) {
    return turn.hearing
        .handOver()
        .filter(it -> !it.successor().equals(turn.self()))
        .filter(
            it -> !LatencyRules.isOver(turn, it.at().plus(it.turnOf(turn.self(), turn.timing()))))
        .isPresent();
  }

  /**
   * The heir stands without a pre-vote, and without a vote where it may inherit the leadership.
   * Otherwise in synchronous mode the fenced voters will tell what it has and lacks; in
   * asynchronous mode one that still lacks WAL when it has looked again becomes one of the others,
   * so that the old leader is before it.
   */
  static void succeed(Transition turn) {
    var word = turn.hearing.handOver().orElseThrow();
    var hasLooked = turn.reached(word.lookedAgainBy(turn.timing()));
    if (isFree(turn, word) && holdsAllOf(turn, word)) {
      WinRules.inherit(turn, word.from(), taken(turn, word));
    } else if (hasLooked || !isFree(turn, word)) {
      stand(turn, word, hasLooked);
    }
  }

  private static void stand(Transition turn, HandOver word, boolean hasLooked) {
    if (turn.isSynchronous() || hasAll(turn, word)) {
      var reason = taken(turn, word);
      CandidateRules.prepare(turn, ElectionRole.Purpose.Lead.because(reason), Optional.empty());
    } else if (hasLooked) {
      turn.hearing = turn.hearing.releasedBy(Optional.of(word.declined()));
    }
  }

  /** Whether a look at PostgreSQL may be all that the heir waits for. */
  static boolean awaitsWal(Transition turn) {
    return isHeir(turn)
        && turn.hearing
            .handOver()
            .filter(it -> !turn.reached(it.lookedAgainBy(turn.timing())))
            .isPresent();
  }

  private static String taken(Transition turn, HandOver word) {
    turn.hearing = turn.hearing.releasedBy(Optional.of(word.asTaken()));
    return turn.hearing.whyGone("the leader handed over");
  }

  /**
   * Whether the next term is nobody's yet, as far as is known here, and the record that it begins
   * with is the one that is stored here: promises would tell nothing new. The old leader has to
   * have written on its own timeline. One that was never promoted has ended nobody's WAL: others
   * may hold more, and the primary before it may be this very node.
   */
  private static boolean isFree(Transition turn, HandOver word) {
    var timeline = turn.voter.record().map(ClusterRecord::timeline);
    return word.upTo().map(Position::timeline).equals(timeline)
        && turn.voter.record().filter(ClusterRecord::followsSource).isEmpty()
        // A primary with that timeline number was promoted manually, and has other WAL.
        && !turn.local.primaryOn().equals(timeline)
        && word.last()
            .filter(it -> it.equals(turn.voter.version()))
            .filter(it -> it.ballot().term() + 1 == CandidateRules.nextBallot(turn).term())
            .isPresent();
  }

  /**
   * Whether all WAL of the old leader is here. It was the only one that wrote any, and has stopped:
   * fenced voters could not tell of more.
   */
  private static boolean holdsAllOf(Transition turn, HandOver word) {
    var end = word.upTo().orElseThrow();
    return turn.position()
        .filter(it -> it.timeline() == end.timeline() && it.compareTo(end) >= 0)
        .isPresent();
  }

  /** Whether nothing is missing here of what the leader held, or was last heard to hold. */
  private static boolean hasAll(Transition turn, HandOver word) {
    var known = turn.voter.record();
    return known.isEmpty()
        || word.upTo()
            .or(turn.hearing::leaderPosition)
            .filter(it -> CandidateRules.loss(turn.local.position(), it, known.get()) > 0)
            .isEmpty();
  }

  /**
   * A successor that inquires in a new term is still saving its record, so the others keep waiting.
   */
  static void onPreVote(Transition turn, ElectionMessage.PreVote preVote) {
    if (preVote.round() == ElectionMessage.PreVote.INQUIRY
        && preVote.knownTerm() > turn.voter.promised().term()) {
      turn.hearing
          .handOver()
          .filter(it -> it.successor().equals(preVote.from()))
          .ifPresent(
              it -> turn.hearing = turn.hearing.releasedBy(Optional.of(it.renewedAt(turn.now))));
    }
  }

  /** What was known here of the own WAL may be older than what the leader has said of its own. */
  static void onLocal(Transition turn) {
    if (turn.standing instanceof ElectionRole.Idle && isHeir(turn)) {
      CandidateRules.tick(turn); // clients wait: not at the next tick
    }
  }

  /** Who has handed over goes before all that hold no more than it does. */
  static boolean goesBefore(Transition turn, Candidacy other, Candidacy mine) {
    return other.goesBefore(mine)
        && !(hasHandedOver(turn) && other.position().equals(mine.position()));
  }

  /** How long one that has promised {@code ballot}, or is about to, rests. */
  static Duration patience(Transition turn, Ballot ballot, Duration otherwise) {
    return turn.hearing
        .handOver()
        .filter(it -> it.successor().equals(ballot.candidate()))
        .map(it -> it.roundFor(turn.self(), turn.timing()))
        .orElse(otherwise);
  }
}
