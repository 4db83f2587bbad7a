package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Everything the REST API answers from: one immutable picture, made anew after each decision.
 *
 * @param scope the cluster's name
 * @param self what this node says of itself
 * @param holdsLease whether this node held the lease when the picture was made
 * @param leaseUntil end of the own lease on the host's clock since boot; zero: none. A reader
 *     compares it with the clock: a stale picture must not claim a lease
 * @param leader whom this node takes for the leader
 * @param lost while nobody leads, the last position that was heard of a leader
 * @param members what each member last said, this one included; those that fell silent are left out
 * @param silent the configured members that are not heard, and others that were; in {@code
 *     members}, by which decisions are made, such a one stays for {@code ttl}
 * @param configured all configured members, whether heard or not
 * @param record the newest cluster record stored here
 * @param lastQuorumContact when a majority was last known to be there, wall clock
 * @param settings of the whole cluster, as this node goes by them
 * @param nextDecisionBy when the next decision is due at the latest, on the host's clock since boot
 * @param decision the last decision and its reason
 * @param writePath how commits fare here while this node leads
 * @param failovers those that this node won
 * @param store absent: the members elect their leader
 */
public record NodeView(
    String scope,
    MemberStatus self,
    InstanceDetail detail,
    boolean holdsLease,
    Duration leaseUntil,
    Optional<NodeId> leader,
    Optional<Position> lost,
    SortedMap<NodeId, MemberStatus> members,
    SortedMap<NodeId, Silence> silent,
    List<NodeId> configured,
    Optional<ClusterRecord> record,
    Optional<Instant> lastQuorumContact,
    DynamicSettings settings,
    Duration nextDecisionBy,
    String decision,
    WritePathStatus writePath,
    FailoverLog failovers,
    Optional<StoreReport> store) {

  /** In a cluster that elects its leader. */
  public NodeView(
      String scope,
      MemberStatus self,
      InstanceDetail detail,
      boolean holdsLease,
      Duration leaseUntil,
      Optional<NodeId> leader,
      Optional<Position> lost,
      SortedMap<NodeId, MemberStatus> members,
      SortedMap<NodeId, Silence> silent,
      List<NodeId> configured,
      Optional<ClusterRecord> record,
      Optional<Instant> lastQuorumContact,
      DynamicSettings settings,
      Duration nextDecisionBy,
      String decision,
      WritePathStatus writePath,
      FailoverLog failovers) {
    this(
        scope,
        self,
        detail,
        holdsLease,
        leaseUntil,
        leader,
        lost,
        members,
        silent,
        configured,
        record,
        lastQuorumContact,
        settings,
        nextDecisionBy,
        decision,
        writePath,
        failovers,
        Optional.empty());
  }

  public NodeView withLeaseUntil(Duration until) {
    return new NodeView(
        scope,
        self,
        detail,
        holdsLease,
        until,
        leader,
        lost,
        members,
        silent,
        configured,
        record,
        lastQuorumContact,
        settings,
        nextDecisionBy,
        decision,
        writePath,
        failovers,
        store);
  }

  /** All that are configured, heard, or have a vote. */
  public SortedSet<NodeId> everybody() {
    var nodes = new TreeSet<>(configured);
    nodes.addAll(members.keySet());
    record.ifPresent(it -> nodes.addAll(it.voterNodes()));
    return nodes;
  }

  /**
   * What a member says of itself; empty: it has fallen silent. The beats of a leader are heard all
   * the time.
   */
  public Optional<MemberStatus> heard(NodeId node) {
    return Optional.ofNullable(members.get(node))
        .filter(_ -> leader.filter(node::equals).isPresent() || !silent.containsKey(node));
  }

  /** Maintenance mode. */
  public boolean pause() {
    return settings.pause();
  }
}
