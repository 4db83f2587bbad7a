package dev.matriarch.app.cli.standby;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.operator.RoleChangeRules;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Adds or removes {@code standby_cluster}, and waits for the leader to take its new role. */
record ClusterRoleChange(AgentClient agents, List<String> scopes, PrintWriter out) {
  /**
   * The leader of a cluster that may change its role.
   *
   * @throws CliFailure if it may not
   */
  ClusterReport.Member leader(Map<String, Object> settings, boolean demotes) {
    var cluster = TargetCluster.cluster(agents, scopes);
    RoleChangeRules.obstacle(cluster, settings, demotes)
        .ifPresent(it -> {
          throw new CliFailure(it);
        });
    return cluster.leader().orElseThrow();
  }

  Map<String, Object> settings() {
    return TargetCluster.settings(agents, scopes);
  }

  /**
   * Stores the section, and returns the leader's name once it has its role.
   *
   * @param current the settings that the operator has confirmed the change for
   * @param section empty to promote
   */
  String apply(Map<String, Object> current, Optional<Map<String, Object>> section) {
    var wanted = new LinkedHashMap<>(current);
    wanted.remove(StandbyCluster.KEY);
    section.ifPresent(it -> wanted.put(StandbyCluster.KEY, it));
    var reply = agents.configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure("%s (status %d)".formatted(reply.text(), reply.status()));
    }

    var role = section.isPresent() ? PgRole.STANDBY_LEADER : PgRole.PRIMARY;
    var cluster =
        new Waiting(out, Optional.empty(), agents)
            .until(
                agents::members,
                it -> RoleChangeRules.notInRole(it, agents.leaderStatus(it), role));
    var leader = cluster.leader().orElseThrow();
    if (section.isPresent()
        && agents
            .members()
            .member(leader.name())
            .orElse(leader)
            .problems()
            .contains(LastSegment.PROBLEM)) {
      throw new CliFailure(
          "the cluster was demoted, but %s %s, and archive that segment before you promote the other cluster."
              .formatted(leader.name(), LastSegment.PROBLEM));
    }
    return leader.name();
  }
}
