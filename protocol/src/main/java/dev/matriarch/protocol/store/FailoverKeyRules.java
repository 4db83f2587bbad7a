package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.key.Entry;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Switchover and failover requests in the key {@code failover}. The leader carries a request out,
 * and deletes it when it has ended. A new leader deletes a request that was addressed to its
 * predecessor.
 */
final class FailoverKeyRules {
  private FailoverKeyRules() {}

  /** The open request to the leader {@code self}, if any. */
  static Optional<Entry<FailoverKey>> of(StoreKeys keys, NodeId self) {
    return Optional.of(keys.failover())
        .filter(it -> it.value().filter(FailoverKeyRules::isRequest).isPresent())
        .filter(it -> !isObsolete(it.value().orElseThrow(), self));
  }

  private static boolean isRequest(FailoverKey request) {
    return request.leader().isPresent() || request.member().isPresent();
  }

  private static boolean isObsolete(FailoverKey request, NodeId self) {
    return request.member().equals(Optional.of(self))
        || request.leader().filter(it -> !it.equals(self)).isPresent();
  }

  static void startDueCalls(StoreTurn turn) {
    if (!(turn.role instanceof StoreRole.Leading leading)
        || !leading.isLive(turn.now)
        || !turn.isUpToDate()
        || !turn.isDue(StoreCall.CLEAR_REQUEST)) {
      return;
    }
    var entry = turn.keys().orElseThrow().failover();
    var ends =
        entry
            .value()
            .filter(FailoverKeyRules::isRequest)
            .filter(it -> isObsolete(it, turn.self()) || entry.modified() == turn.endedRequest)
            .isPresent();
    if (ends) {
      var conditions = new ArrayList<>(turn.leaderConditions(leading.tenure()));
      conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.FAILOVER, entry.modified()));
      turn.write(
          StoreCall.CLEAR_REQUEST,
          new StoreWrite(conditions, List.of(new StoreChange.Delete(StoreKey.FAILOVER))));
    }
  }

  static void written(StoreTurn turn) {
    turn.retryLater(StoreCall.CLEAR_REQUEST);
    turn.readNow();
  }
}
