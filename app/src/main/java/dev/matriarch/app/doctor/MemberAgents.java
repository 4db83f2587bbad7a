package dev.matriarch.app.doctor;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.Connection;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import java.net.URI;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The agents whose REST API answers, including those that the other agents cannot reach.
 *
 * @param answering in the order of their names
 */
public record MemberAgents(AgentClient client, ClusterReport cluster, List<Agent> answering) {
  /**
   * A reachable agent.
   *
   * @param status the body of {@code GET /patroni}
   */
  public record Agent(String name, URI address, AgentReport status) {
    public boolean knowsLeader() {
      return !status.clusterUnlocked();
    }
  }

  /**
   * Asks every address that is known.
   *
   * @throws dev.matriarch.app.client.CliFailure if no agent answers
   */
  public static MemberAgents find(AgentClient client) {
    var cluster = client.cluster();
    var addresses = new LinkedHashSet<>(client.addresses());
    cluster.members().stream()
        .flatMap(it -> it.knownApiUrl().stream())
        .forEach(it -> addresses.add(Connection.address(it)));
    var byName = new TreeMap<String, Agent>();
    Concurrently.map(addresses, it -> agent(client, cluster.scope(), it))
        .forEach(found -> found.ifPresent(it -> byName.putIfAbsent(it.name(), it)));
    // An agent that is cut off has an outdated view, and cannot change the configuration.
    byName.values().stream()
        .filter(Agent::knowsLeader)
        .findFirst()
        .ifPresent(it -> client.prefer(it.address()));
    return new MemberAgents(client, client.cluster(), List.copyOf(byName.values()));
  }

  private static Optional<Agent> agent(AgentClient client, String scope, URI address) {
    return client
        .status(address)
        .filter(it -> it.patroni().map(AgentReport.Program::scope).equals(Optional.of(scope)))
        .map(it -> new Agent(it.name(), address, it));
  }

  /** The major version of the leader's PostgreSQL, if that is running. */
  public Optional<Integer> major() {
    return client.leaderStatus(cluster).flatMap(AgentReport::serverVersion).map(it -> it / 10_000);
  }

  /** The dynamic configuration; empty if the cluster has none yet, or refuses to show it. */
  Optional<Map<String, Object>> settings() {
    return client.config().map(PlainJson::toMap);
  }

  public boolean answers(String name) {
    return answering.stream().anyMatch(it -> it.name().equals(name));
  }

  /** The members whose agents do not answer. */
  public List<String> missing() {
    return cluster.members().stream()
        .map(ClusterReport.Member::name)
        .filter(it -> !answers(it))
        .toList();
  }

  /** Has each agent check its own host. */
  public SortedMap<String, HostReport> reports() {
    var reports =
        Concurrently.map(answering, it -> HostReport.ask(client, it.name(), it.address()));
    var byName = new TreeMap<String, HostReport>();
    for (var i = 0; i < reports.size(); i++) {
      byName.put(answering.get(i).name(), reports.get(i));
    }
    return byName;
  }
}
