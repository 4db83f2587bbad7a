package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Map;

/**
 * The leader's invitation to leave etcd for the built-in election.
 *
 * @param members the future voters, with the addresses of their agents
 */
public record LeavingKey(Map<NodeId, Endpoint> members) {
  public LeavingKey {
    members = OrderedCopy.map(members);
  }
}
