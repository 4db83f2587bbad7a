package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the agent's configuration file says about this member.
 *
 * @param witness whether it has no PostgreSQL
 * @param configured all members that the file names
 * @param bootstrapConfig the dynamic configuration of a new cluster
 * @param bootstrapData the system identifier of the only data that may found the cluster
 */
public record LocalMember(
    NodeId id,
    boolean witness,
    Set<NodeId> configured,
    Map<String, Object> bootstrapConfig,
    boolean hasVirtualIp,
    Optional<String> bootstrapData) {
  public LocalMember {
    configured = OrderedCopy.set(configured);
  }

  /** Any data may found the cluster. */
  public LocalMember(
      NodeId id,
      boolean witness,
      Set<NodeId> configured,
      Map<String, Object> bootstrapConfig,
      boolean hasVirtualIp) {
    this(id, witness, configured, bootstrapConfig, hasVirtualIp, Optional.empty());
  }
}
