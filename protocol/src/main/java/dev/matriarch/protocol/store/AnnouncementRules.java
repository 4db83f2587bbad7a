package dev.matriarch.protocol.store;

import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.Announced;
import dev.matriarch.protocol.store.state.HeldLease;
import dev.matriarch.protocol.store.state.StoreCall;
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

  static void startDueCalls(StoreTurn turn) {
    if (turn.ownStatus.isEmpty() || turn.lease.isEmpty() || !turn.isDue(StoreCall.ANNOUNCE)) {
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
          StoreCall.ANNOUNCE,
          new StoreWrite(List.of(), List.of(new StoreChange.Announce(status, lease))));
    }
  }

  private static Duration interval(StoreTurn turn, boolean isSame) {
    return isSame ? turn.timing().loopWait() : turn.timing().renewal();
  }

  static void written(StoreTurn turn, StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done) {
      turn.memory = turn.memory.map(it -> it.writable(turn.now));
    } else {
      turn.announced = Optional.empty();
      turn.retryLater(StoreCall.ANNOUNCE);
    }
  }
}
