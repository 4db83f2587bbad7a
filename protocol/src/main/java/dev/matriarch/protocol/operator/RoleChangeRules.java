package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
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
    if (cluster.pause()) {
      return Optional.of("the cluster is paused. Run `matriarch resume` first.");
    }
    return Optional.of("the cluster has no leader. Run `matriarch explain` to see why.")
        .filter(_ -> cluster.leader().isEmpty());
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
