package dev.matriarch.app.setup.install;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.doctor.MemberAgents;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Model.CommandSpec;

/**
 * What {@code install} learns from the running cluster.
 *
 * @param hosts those of the members, by name
 * @param major the leader's PostgreSQL version
 * @param dynamic without invalid values; empty if it could not be read
 */
record ClusterFacts(
    Map<String, String> hosts, Optional<Integer> major, Optional<DynamicSettings> dynamic) {

  /**
   * Asks the agents. If none has a dynamic configuration, a member that has never joined falls back
   * to {@code bootstrap.dcs}.
   *
   * @param file names the agents
   * @param plan is told what could not be checked
   */
  static ClusterFacts ask(AgentSettings settings, Path file, HostPlan plan, CommandSpec command) {
    var hosts = new TreeMap<String, String>();
    var scope = List.of(settings.scope());
    try (var client = TargetCluster.agents(new Connection(Optional.of(file), List.of()), command)) {
      var agents = MemberAgents.find(client);
      for (var member : TargetCluster.cluster(client, scope).members()) {
        member
            .knownApiUrl()
            .ifPresent(
                it -> hosts.put(member.name(), Connection.endpoint(Connection.address(it)).host()));
      }
      var refusal = client.configRefusal();
      refusal.ifPresent(it ->
          plan.leave(
              "backups, PgBouncer and the virtual IP were not checked, because the cluster refused the login (%s). Start the agent, which joins and receives any rotated password."
                  .formatted(it)));
      return new ClusterFacts(
          hosts,
          agents.major(),
          refusal.isPresent() ? Optional.empty() : read(TargetCluster.settings(client, scope)));
    } catch (CliFailure e) {
      if (AgentState.of(settings).hasJoined()) {
        plan.leave("backups, PgBouncer and the virtual IP were not checked: " + e.getMessage());
        return new ClusterFacts(hosts, Optional.empty(), Optional.empty());
      }
      command
          .commandLine()
          .getOut()
          .println("No running cluster was found; using the settings in bootstrap.dcs.");
      return new ClusterFacts(hosts, Optional.empty(), read(settings.bootstrap().dcs()));
    }
  }

  /** Of a cluster that does not run yet. */
  static ClusterFacts atBootstrap(AgentSettings settings) {
    return new ClusterFacts(Map.of(), Optional.empty(), read(settings.bootstrap().dcs()));
  }

  private static Optional<DynamicSettings> read(Map<String, Object> configuration) {
    return Optional.of(DynamicSettingsReader.read(configuration).settings());
  }
}
