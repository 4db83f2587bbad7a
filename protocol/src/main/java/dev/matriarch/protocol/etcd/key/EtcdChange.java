package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.List;
import java.util.Map;

/** A key that is written or deleted. */
public sealed interface EtcdChange {
  /**
   * Writes the leader key.
   *
   * @param name a member's name, or {@link LeaderKey#LEFT}
   * @param lease the ID of the key's lease, or 0 if the key never expires
   */
  record PutLeader(String name, long lease) implements EtcdChange {}

  /** Writes a member's key, which expires with {@code lease}. */
  record Announce(MemberStatus member, long lease) implements EtcdChange {}

  /** Deletes a member's key. */
  record Withdraw(NodeId member) implements EtcdChange {}

  /**
   * Writes the initialize key.
   *
   * @param systemIdentifier empty while the bootstrap is in progress
   */
  record Initialize(String systemIdentifier) implements EtcdChange {}

  /** Writes the dynamic configuration, whose values have JSON's types. */
  record Configure(Map<String, Object> config) implements EtcdChange {
    public Configure {
      config = OrderedCopy.map(config);
    }
  }

  record PutStatus(StatusKey status) implements EtcdChange {}

  record PutSync(SyncKey sync) implements EtcdChange {}

  /** Writes the history key, with the oldest timeline first. */
  record PutHistory(List<HistoryRow> history) implements EtcdChange {
    public PutHistory {
      history = List.copyOf(history);
    }
  }

  record PutFailover(FailoverKey failover) implements EtcdChange {}

  /**
   * Writes the failsafe key.
   *
   * @param members the REST API URL of each member
   */
  record PutFailsafe(Map<NodeId, String> members) implements EtcdChange {
    public PutFailsafe {
      members = OrderedCopy.map(members);
    }
  }

  record Leave(LeavingKey leaving) implements EtcdChange {}

  record Delete(EtcdKey key) implements EtcdChange {}
}
