package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.CascadeRules;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;

/** Whether a member gets its WAL where its tags say. */
final class SourceReasons {
  private SourceReasons() {}

  /** Empty for the leader, and for a member without such tags. */
  static Optional<Verdict> of(ExplanationFacts cluster, NodeId node) {
    return cluster
        .leader()
        .filter(it -> !it.equals(node))
        .flatMap(leader -> cluster.status(node).flatMap(it -> of(cluster, leader, it)));
  }

  private static Optional<Verdict> of(
      ExplanationFacts cluster, NodeId leader, MemberStatus member) {
    if (member.tags().noStream()) {
      return Optional.of(Verdict.yes("it replays only the WAL archive (nostream)"));
    }
    if (member.replicationState().equals(Optional.of(MemberStatus.WAITING))) {
      return Optional.of(
          Verdict.yes(
              "it is a delayed replica, and connects once it has replayed the WAL that it holds"));
    }
    return member.tags().replicateFrom().map(it -> behind(cluster, leader, member, it));
  }

  private static Verdict behind(
      ExplanationFacts cluster, NodeId leader, MemberStatus child, NodeId parent) {
    if (child.upstream().equals(Optional.of(parent))) {
      return Verdict.yes("it streams from " + parent);
    }
    if (parent.equals(leader) || !child.streams()) {
      return Verdict.no("it is not streaming from %s at the moment".formatted(parent));
    }
    var members = cluster.view().members();
    var timeline = cluster.record().map(ClusterRecord::timeline).orElse(0);
    var policy = cluster.policy();
    var why =
        CascadeRules.obstacle(child.node(), parent, leader, timeline, members)
            .orElseGet(() ->
                CascadeRules.isNeeded(child.node(), child.tags(), policy, cluster.set(), members)
                    ? "commits need it as a synchronous standby"
                    : "it returns once %s has been healthy for 30 s and keeps up"
                        .formatted(parent));
    return Verdict.no("it streams from the leader instead of %s: %s".formatted(parent, why));
  }
}
