package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** How long the election of a healthy cluster needs no tick. The simulator checks that. */
final class IdleRules {
  private IdleRules() {}

  static Duration idleUntil(Transition turn) {
    return switch (turn.role) {
      case ElectionRole.Leading leading -> asLeader(turn, leading);
      case ElectionRole.Idle _ -> asFollower(turn);
      case ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Preparing _,
          ElectionRole.Accepting _ ->
          turn.now;
    };
  }

  private static Duration asLeader(Transition turn, ElectionRole.Leading leading) {
    var last = leading.heartbeats().get(leading.nextNumber() - 1);
    var isChanging =
        leading.proposal().isPresent()
            || !leading.queue().isEmpty()
            || leading.chosen().record().outgoing().isPresent();
    if (last == null || isChanging || SuccessionRules.awaitsWal(turn)) {
      return turn.now;
    }
    // A voter becomes unreachable when the last heartbeat that it has answered grows old.
    var expiries =
        leading.heartbeats().values().stream()
            .filter(it -> it.equals(last) || !last.answeredBy().containsAll(it.answeredBy()))
            .map(it -> it.recentUntil(turn.timing()))
            .filter(it -> it.compareTo(turn.now) >= 0);
    return Stream.concat(Stream.of(leading.nextHeartbeatAt(), leading.lease().until()), expiries)
        .min(Duration::compareTo)
        .orElseThrow();
  }

  private static Duration asFollower(Transition turn) {
    if (!turn.hasLeader() || turn.leaderContact.succession().isPresent()) {
      return turn.now;
    }
    var timing = turn.timing();
    return turn.leaderContact
        .lastAt()
        .plus(Collections.min(List.of(timing.overdue(), timing.needsPositionAfter())));
  }
}
