package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.record.Ballot;
import java.time.Duration;
import java.util.List;

/**
 * Extends the timeouts of an election until it can finish on slow disks and links. No safety
 * argument depends on these rules.
 *
 * <p>A timeout alone extends nothing: a member that is down would make every later election slow.
 * Only a slow save or a message that arrives after its round does.
 */
final class LatencyRules {
  /** The fence, the promise, and the record on the candidate and then on the voter. */
  private static final int SAVES_PER_ELECTION = 4;

  /** In rounds. A disk that hung once must not delay the next election for as long again. */
  private static final int FOR_SAVES_MAX = 20;

  /** In rounds. A new leader may have to be re-elected at once, on the same slow links. */
  private static final int REMEMBERED = 60;

  private LatencyRules() {}

  /** What is added to each wait for answers or for another candidate. */
  static Duration extra(Transition turn) {
    var forSaves =
        Math.min(
            turn.latency.saveTime().toNanos() * SAVES_PER_ELECTION, rounds(turn, FOR_SAVES_MAX));
    return Duration.ofNanos(Math.max(forSaves, turn.latency.allowance().toNanos()));
  }

  /** Whether the extra time after {@code deadline} has passed too. */
  static boolean isOver(Transition turn, Duration deadline) {
    return turn.reached(deadline.plus(extra(turn)));
  }

  /**
   * Whether the candidate that this member votes for may still send its record. A longer wait would
   * let a caretaker that repeats its change prevent every election.
   */
  static boolean awaitsCandidate(Transition turn) {
    var ballot = turn.fencing.map(ElectionState.Fencing::ballot).orElse(turn.voter.promised());
    return !ballot.candidate().equals(turn.self())
        && !ballot.equals(turn.voter.version().ballot())
        && turn.latency
            .beganAt(Latency.Kind.TERM, ballot.term())
            .filter(it -> !isOver(turn, it))
            .isPresent();
  }

  static void onMessage(Transition turn, ElectionMessage message) {
    switch (message) {
      case ElectionMessage.Opinion it -> {
        if (!(turn.role instanceof ElectionRole.PreVoting own && own.round() == it.round())) {
          late(turn, Latency.Kind.PRE_VOTE, it.round());
        }
      }
      case ElectionMessage.Promise it -> onAnswer(turn, it.ballot());
      case ElectionMessage.Accepted it -> onAnswer(turn, it.version().ballot());

      case ElectionMessage.Accept(var value) when value.record().term() < turn.highestTerm ->
          late(turn, Latency.Kind.TERM, value.record().term());
      case ElectionMessage.Refused _,
          ElectionMessage.Accept _,
          ElectionMessage.Beat _,
          ElectionMessage.Granted _,
          ElectionMessage.PreVote _,
          ElectionMessage.Prepare _,
          ElectionMessage.Inherit _,
          ElectionMessage.Release _,
          ElectionMessage.Yield _ -> {}
    }
  }

  private static void onAnswer(Transition turn, Ballot ballot) {
    var isAbandoned =
        switch (turn.role) {
          case ElectionRole.Preparing it -> !it.ballot().equals(ballot);
          case ElectionRole.Accepting it ->
              !it.proposal().value().version().ballot().equals(ballot);
          case ElectionRole.Leading _ -> false;
          case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ -> true;
        };
    if (isAbandoned) {
      late(turn, Latency.Kind.TERM, ballot.term());
    }
  }

  /**
   * The end of a partition delivers many very late messages at once. So the allowance roughly
   * doubles at most, and only for a round that began with the current allowance.
   */
  private static void late(Transition turn, Latency.Kind kind, long number) {
    var latency = turn.latency;
    var allowed = latency.allowance().toNanos();
    var took =
        latency
            .beganAt(kind, number)
            .filter(it -> it.compareTo(latency.grownAt()) >= 0)
            .map(it -> turn.now.minus(it).toNanos())
            .orElse(0L);
    if (took > Math.max(allowed, turn.timing().rankStep().toNanos())) {
      var grown = Duration.ofNanos(Math.min(took + took / 2, 2 * allowed + rounds(turn, 2)));
      turn.latency = new Latency(latency.rounds(), grown, turn.now, latency.saveTime());
    }
  }

  /** The election has ended. */
  static void onHeartbeat(Transition turn) {
    var latency = turn.latency;
    var isOld = turn.reached(latency.grownAt().plusNanos(rounds(turn, REMEMBERED)));
    turn.latency =
        new Latency(
            List.of(),
            isOld ? Duration.ZERO : latency.allowance(),
            latency.grownAt(),
            latency.saveTime());
  }

  private static long rounds(Transition turn, int count) {
    return turn.timing().roundTimeout().toNanos() * count;
  }
}
