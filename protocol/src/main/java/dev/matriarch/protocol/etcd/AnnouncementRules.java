package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.Announced;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.HeldLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Writes this member's key. A change that other members wait for is written at once, and any other
 * at the interval of the lease renewals. An unchanged status is rewritten every {@code loop_wait},
 * because an older write that timed out may have been applied last.
 */
final class AnnouncementRules {
  private AnnouncementRules() {}

  static void startDueCalls(EtcdTurn turn) {
    if (turn.ownStatus.isEmpty() || turn.lease.isEmpty() || !turn.isDue(EtcdCall.ANNOUNCE)) {
      return;
    }
    var status = turn.ownStatus.get();
    var lease = turn.lease.map(HeldLease::id).get();
    var isCurrent =
        turn.announced
            .filter(it -> it.lease() == lease && !status.hasUrgentChangeSince(it.status()))
            .filter(it -> !turn.reached(it.at().plus(interval(turn, it.status().equals(status)))))
            .isPresent();
    if (!isCurrent) {
      turn.announced = Optional.of(new Announced(status, lease, turn.now));
      turn.write(
          EtcdCall.ANNOUNCE,
          new EtcdWrite(List.of(), List.of(new EtcdChange.Announce(status, lease))));
    }
  }

  private static Duration interval(EtcdTurn turn, boolean isSame) {
    return isSame ? turn.timing().loopWait() : turn.timing().renewal();
  }

  static void written(EtcdTurn turn, EtcdWrite.Outcome outcome) {
    if (outcome instanceof EtcdWrite.Outcome.Done) {
      turn.memory = turn.memory.map(it -> it.writable(turn.now));
    } else {
      turn.announced = Optional.empty();
      turn.retryLater(EtcdCall.ANNOUNCE);
    }
  }
}
