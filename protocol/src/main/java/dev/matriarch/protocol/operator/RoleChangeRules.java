package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** When the leader of a cluster may take another role, and when the cluster has completed that. */
public final class RoleChangeRules {
  private static final Set<String> RESTARTING = Set.of("stopping", "stopped", "starting");

  private RoleChangeRules() {}

  /** Why a cluster cannot be demoted to a standby cluster, or promoted from one. */
  public static Optional<String> obstacle(
      ClusterReport cluster, Map<String, Object> settings, boolean demotes) {
    if (StandbyCluster.isIn(settings) == demotes) {
      return Optional.of(
          demotes
              ? "the cluster is already a standby cluster. To change its source, run `matriarch"
                  + " edit-config`."
              : "the cluster is not a standby cluster");
    }
    return Request.CHANGE_ROLE
        .refusal(Mode.of(settings).orPaused(cluster.pause()))
        .or(() ->
            Optional.of("the cluster has no leader. Run `matriarch explain` to see why.")
                .filter(_ -> cluster.leader().isEmpty()));
  }

  /** Why a promotion that was confirmed for one standby leader must not go ahead. */
  public static Optional<String> outdated(String confirmed, ClusterReport.Member leader) {
    return Optional.of(
            "the cluster was not promoted, because %s has replaced %s as the standby leader. Run the command again."
                .formatted(leader.name(), confirmed))
        .filter(_ -> !leader.name().equals(confirmed));
  }

  /**
   * Sentences about the members that have, or may have, WAL that a promotion of the standby leader
   * discards.
   *
   * @param read the end of its WAL, read after the view was taken, because the members keep
   *     receiving WAL from it
   */
  public static List<String> discardedWal(NodeView view, Position read) {
    var leader = view.self().node();
    // A server that is asked reports nothing beyond the timeline that it is replaying.
    var own = end(view.self()).filter(it -> it.compareTo(read) > 0).orElse(read);
    var sentences = new ArrayList<String>();
    for (var node : view.allMembers()) {
      var last =
          Optional.ofNullable(view.members().get(node))
              .or(() -> Optional.ofNullable(view.unreachable().get(node)).flatMap(Silence::last));
      if (node.equals(leader) || last.filter(it -> it.postgres().isEmpty()).isPresent()) {
        continue;
      }
      var end = view.statusIfReachable(node).flatMap(RoleChangeRules::end);
      if (end.isEmpty()) {
        sentences.add(
            "%s reports no WAL position; if it has more WAL than %s, the promotion discards that."
                .formatted(node, leader));
      } else if (end.get().compareTo(own) > 0) {
        sentences.add(
            "%1$s has more WAL than %2$s (%3$s against %4$s), and the promotion discards it. To keep it, first run `matriarch switchover --candidate %1$s`."
                .formatted(node, leader, end.get(), own));
      }
    }
    return sentences;
  }

  private static Optional<Position> end(MemberStatus member) {
    return member.timeline().flatMap(on -> member.newest().map(it -> new Position(on, it)));
  }

  /**
   * Empty once the leader runs as the primary, or as the standby leader.
   *
   * @param own the leader's own status, if it responds
   */
  public static Optional<String> notInRole(
      ClusterReport cluster, Optional<AgentReport> own, PgRole wanted) {
    var leader = cluster.leader().filter(it -> !it.isUnreachable());
    if (leader.isEmpty()) {
      return Optional.of("waiting for the election of a leader");
    }
    var demotes = wanted == PgRole.STANDBY_LEADER;
    // The agent that lists the members may not have the result of the start yet.
    if (RESTARTING.contains(leader.get().state())
        || own.filter(it -> it.state().equals("running") && it.hasRole(wanted)).isEmpty()) {
      return Optional.of(
          "waiting for %s to run as %s"
              .formatted(leader.get().name(), demotes ? "a standby" : "primary"));
    }
    return leader
        .filter(it -> demotes && !it.isStandbyLeader())
        .map(_ -> "waiting for the synchronous standbys to receive all WAL");
  }
}
