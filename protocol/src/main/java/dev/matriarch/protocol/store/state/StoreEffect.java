package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.store.key.StoreWrite;
import java.time.Duration;
import java.util.Map;

/**
 * The effects of the etcd protocol. Each call ends with exactly one {@link StoreInput}, even if it
 * fails.
 */
public sealed interface StoreEffect {
  /** Read all keys. */
  record Read() implements StoreEffect {}

  /** Get a new lease. */
  record Grant(Duration ttl) implements StoreEffect {}

  record Renew(long lease) implements StoreEffect {}

  /** Read all keys to confirm a renewal, because etcd is full. */
  record Confirm() implements StoreEffect {}

  record Write(StoreCall call, StoreWrite write) implements StoreEffect {}

  /**
   * Query the members' roles and WAL positions.
   *
   * @param apis their REST API URLs
   */
  record QueryMembers(Map<NodeId, String> apis) implements StoreEffect {
    public QueryMembers {
      apis = OrderedCopy.map(apis);
    }
  }

  /**
   * Send a failsafe request, which asks the members to wait for another lease.
   *
   * @param apis their REST API URLs
   */
  record RequestFailsafe(Map<NodeId, String> apis) implements StoreEffect {
    public RequestFailsafe {
      apis = OrderedCopy.map(apis);
    }
  }

  /** Answer the proposal with this ID. */
  record Decided(long id, ElectionEffect.Verdict verdict) implements StoreEffect {}

  /** Check that the agent of {@code member} responds at its REST API. */
  record CheckAgent(NodeId member, String apiUrl) implements StoreEffect {}
}
