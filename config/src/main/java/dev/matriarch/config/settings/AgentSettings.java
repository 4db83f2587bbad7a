package dev.matriarch.config.settings;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * An agent's local configuration.
 *
 * @param scope the cluster name
 * @param store the etcd that holds the leader lease; absent with the built-in election
 * @param postgresql absent on a witness, a voter without PostgreSQL
 * @param bootstrap used once, by the member that creates the cluster
 * @param unused the paths of ignored keys, each with the reason
 */
@RecordBuilder
public record AgentSettings(
    NodeId name,
    String scope,
    ClusterSettings cluster,
    Optional<EtcdSettings> store,
    RestApiSettings restApi,
    Optional<PostgresSettings> postgresql,
    BootstrapSettings bootstrap,
    ScriptSettings scripts,
    Tags tags,
    WatchdogSettings watchdog,
    PgBouncerSettings pgBouncer,
    List<String> virtualIps,
    LogSettings log,
    Map<String, String> unused)
    implements AgentSettingsBuilder.With {

  /**
   * These settings during or after {@code leave-etcd}.
   *
   * @param members replaces the file's member list
   * @param left whether the switch is complete, so that etcd is no longer used
   */
  public AgentSettings leavingEtcd(Map<NodeId, Endpoint> members, boolean left) {
    var sorted = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    return with(sorted, sorted, left ? Optional.empty() : store);
  }

  /** These settings with the members that the agent knows now. */
  public AgentSettings withMembers(SortedMap<NodeId, Endpoint> members) {
    return members.equals(cluster.members()) ? this : with(members, cluster.written(), store);
  }

  private AgentSettings with(
      SortedMap<NodeId, Endpoint> members,
      SortedMap<NodeId, Endpoint> written,
      Optional<EtcdSettings> etcd) {
    return with()
        .cluster(
            new ClusterSettings(
                cluster.listen(),
                cluster.connectAddress(),
                members,
                written,
                cluster.dataDir(),
                cluster.tls(),
                cluster.trustedNetwork()))
        .store(etcd)
        .build();
  }

  public AgentSettings with(RestApiSettings otherApi, Optional<PostgresSettings> otherServer) {
    return with().restApi(otherApi).postgresql(otherServer).build();
  }

  public AgentSettings with(BootstrapSettings other) {
    return withBootstrap(other);
  }

  /** The hosts of the other members. */
  public Map<NodeId, String> otherHosts() {
    return cluster.members().entrySet().stream()
        .filter(it -> !it.getKey().equals(name))
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, it -> it.getValue().host()));
  }
}
