package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.NodeId;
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
  static Optional<Entry<FailoverKey>> of(EtcdKeys keys, NodeId self) {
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

  static void startDueCalls(EtcdTurn turn) {
    if (!(turn.role instanceof EtcdRole.Leading leading)
        || !leading.isLive(turn.now)
        || !turn.isUpToDate()
        || !turn.isDue(EtcdCall.CLEAR_REQUEST)) {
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
      conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.FAILOVER, entry.modified()));
      turn.write(
          EtcdCall.CLEAR_REQUEST,
          new EtcdWrite(conditions, List.of(new EtcdChange.Delete(EtcdKey.FAILOVER))));
    }
  }

  static void written(EtcdTurn turn) {
    turn.retryLater(EtcdCall.CLEAR_REQUEST);
    turn.readNow();
  }
}
