package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.Map;
import java.util.Optional;

/** Whether a standby can stream from the member that its {@code replicatefrom} tag names. */
public final class CascadeRules {
  private CascadeRules() {}

  /**
   * Why {@code child} has to stream from the leader instead of {@code parent}; empty if it need
   * not.
   *
   * @param parent not the leader
   * @param timeline the leader's
   * @param members the latest status of each reachable member
   */
  public static Optional<String> obstacle(
      NodeId child, NodeId parent, NodeId leader, int timeline, Map<NodeId, MemberStatus> members) {
    if (isCycle(child, parent, leader, members)) {
      return Optional.of("the replicatefrom tags form a cycle");
    }
    var status = members.get(parent);
    if (status == null) {
      return Optional.of(parent + " is unreachable or is not a member");
    }
    if (status.postgres().isEmpty()) {
      return Optional.of(parent + " is a witness");
    }
    if (status.tags().isDelayed()) {
      return Optional.of(parent + " is a delayed replica");
    }
    return isFed(child, parent, leader, timeline, members)
        ? Optional.empty()
        : Optional.of(parent + " is not receiving the leader's WAL by streaming");
  }

  /** The leader ignores its own tag, so a chain through the leader is not a cycle. */
  private static boolean isCycle(
      NodeId child, NodeId parent, NodeId leader, Map<NodeId, MemberStatus> members) {
    var next = Optional.of(parent);
    for (var steps = 0; steps <= members.size() && next.isPresent(); steps++) {
      if (next.get().equals(child)) {
        return true;
      }
      next =
          next.filter(it -> !it.equals(leader))
              .map(members::get)
              .flatMap(it -> it.tags().replicateFrom());
    }
    return false;
  }

  /**
   * Whether the leader's WAL currently reaches {@code parent} without passing through the child.
   */
  private static boolean isFed(
      NodeId child, NodeId parent, NodeId leader, int timeline, Map<NodeId, MemberStatus> members) {
    var link = parent;
    for (var steps = 0; steps <= members.size() && !link.equals(leader); steps++) {
      var status = members.get(link);
      if (link.equals(child)
          || status == null
          || !status.streams()
          || status.tags().noStream()
          || !status.timeline().equals(Optional.of(timeline))) {
        return false;
      }
      link = status.upstream().orElse(leader); // Patroni does not report it
    }
    return link.equals(leader);
  }

  /**
   * Whether commits need {@code child} as a synchronous standby. Only the leader's own standbys can
   * confirm commits.
   *
   * @param policy as seen from the leader's site
   */
  public static boolean isNeeded(
      NodeId child,
      Tags tags,
      SyncPolicy policy,
      Optional<SyncSet> set,
      Map<NodeId, MemberStatus> members) {
    if (set.filter(it -> it.names(child)).isPresent()) {
      return true;
    }
    var placement = policy.placement();
    if (policy.mode() == SyncMode.OFF || tags.syncPriority() <= 0 || !placement.admits(child)) {
      return false;
    }
    var others =
        members.values().stream()
            .filter(it -> it.streams() && set.filter(it::isIn).isPresent())
            .map(MemberStatus::node)
            .toList();
    return others.size() < policy.nodeCount() || placement.addsSite(child, others);
  }
}
