package dev.matriarch.protocol.status.failover;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Set;

/**
 * The leader's announcement, before a switchover, of the standbys that move to its successor.
 *
 * @param standbys only these may stream from the successor before its promotion
 */
public record EarlyFollowers(NodeId successor, Set<NodeId> standbys) {
  public EarlyFollowers {
    standbys = OrderedCopy.set(standbys);
  }
}
