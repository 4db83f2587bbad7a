package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.Map;

/**
 * The effects of the etcd protocol. Each call ends with exactly one {@link EtcdInput}, even if it
 * fails.
 */
public sealed interface EtcdEffect {
  /** Read all keys. */
  record Read() implements EtcdEffect {}

  /** Get a new lease. */
  record Grant(Duration ttl) implements EtcdEffect {}

  record Renew(long lease) implements EtcdEffect {}

  /** Read all keys to confirm a renewal, because etcd is full. */
  record Confirm() implements EtcdEffect {}

  record Write(EtcdCall call, EtcdWrite write) implements EtcdEffect {}

  /**
   * Query the members' roles and WAL positions.
   *
   * @param apis their REST API URLs
   */
  record QueryMembers(Map<NodeId, String> apis) implements EtcdEffect {
    public QueryMembers {
      apis = OrderedCopy.map(apis);
    }
  }

  /**
   * Send a failsafe request, which asks the members to wait for another lease.
   *
   * @param apis their REST API URLs
   */
  record RequestFailsafe(Map<NodeId, String> apis) implements EtcdEffect {
    public RequestFailsafe {
      apis = OrderedCopy.map(apis);
    }
  }

  /** Answer the proposal with this ID. */
  record Decided(long id, ElectionEffect.Verdict verdict) implements EtcdEffect {}

  /** Check that the agent of {@code member} responds at its REST API. */
  record CheckAgent(NodeId member, String apiUrl) implements EtcdEffect {}
}
