package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Optional;

/**
 * How a {@link RecordChange.Replace} is chosen.
 *
 * <p>Only a caretaker that holds the new data proposes it. It stores the record before any other
 * voter does, so a member that can lead always knows of it. The change ends a pause, so it waits
 * for the promise of the last leader ({@link PauseRules}), which shows that no primary of the
 * earlier data runs.
 *
 * <p>A {@link RecordChange.Upgrade} needs no pause, because the leader itself proposes it.
 */
final class ReplacementRules {
  private ReplacementRules() {}

  /** The request is refused while the last leader's lease lasts, and has to be repeated. */
  static void onPropose(
      Transition turn, ElectionRole.Request request, RecordChange.Replace change) {
    var obstacle = localObstacle(turn, change);
    if (obstacle.isPresent()) {
      turn.decided(request.id(), new ElectionEffect.Verdict.Refused(obstacle.get()));
      return;
    }
    turn.becomeFollower(turn.now, "the cluster's data is being replaced");
    CandidateRules.prepare(turn, new ElectionRole.Purpose.Caretaker(request), Optional.empty());
  }

  /**
   * The leader gives up its lease with the proposal, whatever becomes of it. The old primary can
   * therefore start again only after an election, which settles the outcome.
   */
  static void onUpgrade(Transition turn, ElectionRole.Request request) {
    var isLeader = turn.role instanceof ElectionRole.Leading;
    if (!isLeader || turn.local.primaryOn().isPresent()) {
      var reason = isLeader ? "PostgreSQL is running as primary" : "the leader lease was lost";
      turn.decided(request.id(), new ElectionEffect.Verdict.Refused(reason));
      LeaderRules.onResign(turn);
      return;
    }
    turn.becomeFollower(turn.now, "the cluster is being upgraded");
    CandidateRules.prepare(turn, new ElectionRole.Purpose.Caretaker(request), Optional.empty());
  }

  private static Optional<String> localObstacle(Transition turn, RecordChange.Replace change) {
    if (turn.local.generation() != change.id()) {
      return Optional.of("the agent has not found the new data in its data directory");
    }
    if (turn.local.primaryOn().isPresent()) {
      return Optional.of("PostgreSQL is running as primary on " + turn.self());
    }
    return turn.voter.record().flatMap(change::obstacle);
  }

  static boolean isRequested(ElectionRole.Purpose purpose) {
    return purpose instanceof ElectionRole.Purpose.Caretaker(var request)
        && request.change() instanceof RecordChange.Replace;
  }

  /**
   * A leader whose primary has been stopped lets its lease expire. A release would allow the
   * standbys to hold an election despite the pause.
   */
  static void onPrepare(Transition turn, ElectionMessage.Prepare prepare) {
    if (prepare.replaces()
        && turn.role instanceof ElectionRole.Leading leading
        && leading.chosen().record().isPaused()
        && turn.local.primaryOn().isEmpty()) {
      LeaderRules.onResign(turn);
    }
  }
}
