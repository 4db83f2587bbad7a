package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.store.key.StoreWrite;
import java.time.Duration;
import java.util.Map;

/** What is to be done. Each call ends with one {@link StoreInput}, however it went. */
public sealed interface StoreEffect {
  /** Read all keys. */
  record Read() implements StoreEffect {}

  /** Get a new lease. */
  record Grant(Duration ttl) implements StoreEffect {}

  record Renew(long lease) implements StoreEffect {}

  /** Read all keys to confirm a renewal, because the store is full. */
  record Confirm() implements StoreEffect {}

  record Write(StoreCall call, StoreWrite write) implements StoreEffect {}

  /**
   * Ask members how far they are.
   *
   * @param apis the addresses of their REST APIs
   */
  record Ask(Map<NodeId, String> apis) implements StoreEffect {
    public Ask {
      apis = OrderedCopy.map(apis);
    }
  }

  /**
   * Ask members to wait for another lease of this leader.
   *
   * @param apis the addresses of their REST APIs
   */
  record AskToGoOn(Map<NodeId, String> apis) implements StoreEffect {
    public AskToGoOn {
      apis = OrderedCopy.map(apis);
    }
  }

  /** What became of a change. */
  record Decided(long id, ElectionEffect.Verdict verdict) implements StoreEffect {}
}
