package dev.matriarch.protocol.store.key;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.util.Optional;

/**
 * An operator's wish for another leader.
 *
 * @param leader who is to hand over; absent: whoever leads, or nobody does
 * @param member who is to lead next; absent: the best one
 * @param scheduledAt ISO 8601 with zone; absent: at once
 */
public record FailoverKey(
    Optional<NodeId> leader, Optional<NodeId> member, Optional<String> scheduledAt) {

  /** What stands in the key when nothing is wished: it is emptied, and not deleted. */
  public static final FailoverKey NONE =
      new FailoverKey(Optional.empty(), Optional.empty(), Optional.empty());

  /** A key that names the current leader asks for a switchover, and any other for a failover. */
  public SwitchoverRequest request() {
    var kind =
        leader.isPresent() ? SwitchoverRequest.Kind.SWITCHOVER : SwitchoverRequest.Kind.FAILOVER;
    return new SwitchoverRequest(kind, leader, member);
  }
}
