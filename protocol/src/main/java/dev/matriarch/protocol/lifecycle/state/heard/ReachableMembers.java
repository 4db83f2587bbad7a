package dev.matriarch.protocol.lifecycle.state.heard;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The members that answer this leader's heartbeats.
 *
 * @param nodes those that answered recently; a slow one can be absent for a moment
 * @param before when each member was last present
 */
public record ReachableMembers(Set<NodeId> nodes, Map<NodeId, Duration> before) {
  static final ReachableMembers NOBODY = new ReachableMembers(Set.of(), Map.of());

  ReachableMembers heard(Set<NodeId> now, Duration at) {
    var left = new HashMap<>(before);
    nodes.forEach(it -> left.put(it, at));
    return new ReachableMembers(now, left);
  }

  public boolean isLost(NodeId node, Duration silence, Duration now) {
    return !nodes.contains(node)
        && Optional.ofNullable(before.get(node))
            .filter(it -> now.minus(it).compareTo(silence) < 0)
            .isEmpty();
  }
}
