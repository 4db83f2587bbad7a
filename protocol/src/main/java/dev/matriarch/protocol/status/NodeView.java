package dev.matriarch.protocol.status;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.WritePathStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The immutable snapshot that the REST API serves, replaced after each decision.
 *
 * @param scope the cluster name
 * @param self this node's status
 * @param holdsLease whether this node held the lease when the snapshot was taken
 * @param leaseUntil the end of this node's lease on the host's clock since boot, or zero. Readers
 *     compare it with the clock, so that a stale snapshot never claims the lease
 * @param leader the leader known to this node
 * @param lastLeaderPosition without a leader, the last position that a leader reported
 * @param members the latest status of each member, including this one. An unreachable member stays
 *     for {@code ttl}
 * @param unreachable the unreachable members, whether configured or seen earlier
 * @param configured all configured members, reachable or not
 * @param record the newest local cluster record
 * @param lastQuorumContact the wall-clock time at which a majority was last reachable
 * @param settings the dynamic configuration in effect on this node
 * @param nextDecisionBy the deadline of the next decision, on the host's clock since boot
 * @param decision the last decision and its reason
 * @param writePath whether commits succeed, while this node is the leader
 * @param failovers the failovers that this node won
 * @param store the state of etcd; empty with the built-in election
 * @param conditionsSince when this agent first saw each condition, in epoch seconds
 * @param disks those of the local PostgreSQL
 */
@RecordBuilder
public record NodeView(
    String scope,
    MemberStatus self,
    InstanceDetail detail,
    boolean holdsLease,
    Duration leaseUntil,
    Optional<NodeId> leader,
    Optional<Position> lastLeaderPosition,
    SortedMap<NodeId, MemberStatus> members,
    SortedMap<NodeId, Silence> unreachable,
    List<NodeId> configured,
    Optional<ClusterRecord> record,
    Optional<Instant> lastQuorumContact,
    DynamicSettings settings,
    Duration nextDecisionBy,
    String decision,
    WritePathStatus writePath,
    FailoverLog failovers,
    Optional<EtcdReport> store,
    Map<Condition.Key, Long> conditionsSince,
    List<DiskSpace> disks)
    implements NodeViewBuilder.With {

  /** A view without disks and the times of its conditions. */
  public NodeView(
      String scope,
      MemberStatus self,
      InstanceDetail detail,
      boolean holdsLease,
      Duration leaseUntil,
      Optional<NodeId> leader,
      Optional<Position> lastLeaderPosition,
      SortedMap<NodeId, MemberStatus> members,
      SortedMap<NodeId, Silence> unreachable,
      List<NodeId> configured,
      Optional<ClusterRecord> record,
      Optional<Instant> lastQuorumContact,
      DynamicSettings settings,
      Duration nextDecisionBy,
      String decision,
      WritePathStatus writePath,
      FailoverLog failovers,
      Optional<EtcdReport> store) {
    this(
        scope,
        self,
        detail,
        holdsLease,
        leaseUntil,
        leader,
        lastLeaderPosition,
        members,
        unreachable,
        configured,
        record,
        lastQuorumContact,
        settings,
        nextDecisionBy,
        decision,
        writePath,
        failovers,
        store,
        Map.of(),
        List.of());
  }

  /** All configured, reachable or voting members. */
  public SortedSet<NodeId> allMembers() {
    var nodes = new TreeSet<>(configured);
    nodes.addAll(members.keySet());
    record.ifPresent(it -> nodes.addAll(it.voterNodes()));
    return nodes;
  }

  /**
   * As {@link #allMembers()}, for decisions that must also count the members that are down. In etcd
   * these have no key, so a member counts there for as long as it has a valid certificate.
   *
   * @param certified the holders of such certificates
   */
  public SortedSet<NodeId> allMembers(Set<NodeId> certified) {
    var nodes = allMembers();
    store.ifPresent(_ -> nodes.addAll(certified));
    return nodes;
  }

  /** The addresses of the agents that have a key in etcd; none with the built-in election. */
  public SortedMap<NodeId, Endpoint> registeredAgents() {
    var agents = new TreeMap<NodeId, Endpoint>();
    if (store.isPresent()) {
      members.forEach((node, it) -> it.agentAddress().ifPresent(at -> agents.put(node, at)));
    }
    return agents;
  }

  /**
   * The status of a member, or empty if it is unreachable. The leader counts as reachable because
   * of its heartbeats.
   */
  public Optional<MemberStatus> statusIfReachable(NodeId node) {
    return Optional.ofNullable(members.get(node))
        .filter(_ -> leader.filter(node::equals).isPresent() || !unreachable.containsKey(node));
  }

  /**
   * Whether the member has no vote in the built-in election: it cannot use its voter state file, or
   * the record does not name that file.
   */
  public boolean lacksVote(MemberStatus member) {
    var own = member.ability().flatMap(Ability::store);
    return record
        .filter(ClusterRecord::hasVoters)
        .map(it -> it.voters().stores().getOrDefault(member.node(), StoreId.UNKNOWN))
        .filter(it -> member.isMute() || it.equals(StoreId.UNKNOWN) || !own.orElse(it).equals(it))
        .isPresent();
  }

  /** As {@link #pause}, this includes a pause that awaits the bootstrap. */
  public Mode mode() {
    return record.map(ClusterRecord::mode).orElse(Mode.RUNNING).orPaused(pause());
  }

  /** Maintenance mode. */
  public boolean pause() {
    return settings.pause();
  }
}
