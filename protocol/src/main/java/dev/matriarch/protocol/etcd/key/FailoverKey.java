package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.util.Optional;

/**
 * An operator's switchover or failover request.
 *
 * @param leader the member that should step down; absent for a failover
 * @param member the candidate; absent for the best one
 * @param scheduledAt ISO 8601 with zone; absent for an immediate request
 * @param site where the best candidate is chosen; absent for any
 */
public record FailoverKey(
    Optional<NodeId> leader,
    Optional<NodeId> member,
    Optional<String> scheduledAt,
    Optional<String> site) {

  /** No request. Patroni empties the key instead of deleting it. */
  public static final FailoverKey NONE =
      new FailoverKey(Optional.empty(), Optional.empty(), Optional.empty());

  public FailoverKey(
      Optional<NodeId> leader, Optional<NodeId> member, Optional<String> scheduledAt) {
    this(leader, member, scheduledAt, Optional.empty());
  }

  /** A key that names the current leader asks for a switchover, and any other for a failover. */
  public SwitchoverRequest request() {
    var kind =
        leader.isPresent() ? SwitchoverRequest.Kind.SWITCHOVER : SwitchoverRequest.Kind.FAILOVER;
    return new SwitchoverRequest(kind, leader, member, false, site);
  }
}
