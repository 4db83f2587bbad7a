package dev.matriarch.app.cli.standby;

import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.TargetCluster;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.protocol.model.StandbyCluster;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Adds or removes {@code standby_cluster}, and waits for the leader to take its new role. */
record ClusterRoleChange(AgentClient agents, List<String> scopes, PrintWriter out) {
  /**
   * The leader of a cluster that may change its role.
   *
   * @throws CliFailure if the cluster is paused or has no leader
   */
  ClusterReport.Member leader() {
    var cluster = TargetCluster.cluster(agents, scopes);
    if (cluster.paused()) {
      throw new CliFailure("the cluster is paused. Run `matriarch resume` first.");
    }
    return cluster
        .leader()
        .orElseThrow(
            () -> new CliFailure("the cluster has no leader. Run `matriarch explain` to see why."));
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

    new Waiting(out, Optional.empty()).until(() -> obstacle(section.isPresent()));
    var leader = leader();
    if (section.isPresent()
        && leader
            .json()
            .path("problems")
            .valueStream()
            .anyMatch(it -> it.asText().equals(LastSegment.PROBLEM))) {
      throw new CliFailure(
          "the cluster was demoted, but %s %s, and archive that segment before you promote the other cluster."
              .formatted(leader.name(), LastSegment.PROBLEM));
    }
    return leader.name();
  }

  private Optional<String> obstacle(boolean demotes) {
    var leader = agents.cluster().leader().filter(it -> !it.isUnreachable());
    if (leader.isEmpty()) {
      return Optional.of("waiting for the election of a leader");
    }
    var name = leader.get().name();
    var status =
        agents
            .status(leader.get().agent())
            .filter(it -> it.path("state").asText().equals("running"));
    var role = status.map(it -> it.path("role").asText()).orElse("");
    // The agent that lists the members may not have the result of the start yet.
    var isRestarting = Set.of("stopping", "stopped", "starting").contains(leader.get().state());
    if (isRestarting || !role.equals(demotes ? "standby_leader" : "primary")) {
      return Optional.of(
          "waiting for %s to run as %s".formatted(name, demotes ? "a standby" : "primary"));
    }
    if (demotes && !leader.get().role().equals("standby_leader")) {
      return Optional.of("waiting for the synchronous standbys to receive all WAL");
    }

    return Optional.empty();
  }
}
