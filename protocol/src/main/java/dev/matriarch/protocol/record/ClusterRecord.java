package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.StandbyCluster;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The cluster's entire consensus state. It has a few kilobytes, changes rarely, and is replaced as
 * a whole.
 *
 * @param term of the ballot that wrote it
 * @param leader the node that may run the primary while its lease lasts; empty after a change by a
 *     caretaker, which wins a ballot only to change the record
 * @param elected the last elected leader; a caretaker does not replace it
 * @param timeline PostgreSQL's timeline under {@code elected}; 0 before the first election
 * @param voters the voting members; none if etcd holds the lease
 * @param outgoing the old voters during a membership change. A quorum then needs a majority of both
 *     sets, as in Raft's joint consensus
 * @param sync the synchronous set; empty in asynchronous mode
 * @param history the last leaderships that began a timeline in this generation, oldest first; at
 *     most {@link #HISTORY_MAX}
 * @param ttlMs the length of the lease in milliseconds
 * @param systemIdentifier of the database cluster; empty until it has been initialized
 * @param config the dynamic configuration, as JSON values
 * @param generation empty until the data is replaced for the first time
 * @param members empty until the first {@code matriarch member} command
 */
@RecordBuilder
public record ClusterRecord(
    long term,
    Optional<NodeId> leader,
    Optional<NodeId> elected,
    int timeline,
    VoterSet voters,
    Optional<VoterSet> outgoing,
    Optional<SyncSet> sync,
    List<HistoryEntry> history,
    long ttlMs,
    Optional<String> systemIdentifier,
    Map<String, Object> config,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Generation> generation,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<MemberList> members)
    implements ClusterRecordBuilder.With {

  /** Keeps the record, which is sent as one message, well below the maximum message size. */
  public static final int HISTORY_MAX = 500;

  /**
   * With the history of earlier generations, half of a message; the other half is for the dynamic
   * configuration. It is reached first only if the reasons or the names are long.
   */
  private static final int HISTORY_BYTES_MAX = 106 << 10;

  public ClusterRecord {
    history =
        List.copyOf(history.subList(Math.max(0, history.size() - HISTORY_MAX), history.size()));
    config = OrderedCopy.map(config);
  }

  /** For a cluster without a member list, whose data has never been replaced. */
  public ClusterRecord(
      long term,
      Optional<NodeId> leader,
      Optional<NodeId> elected,
      int timeline,
      VoterSet voters,
      Optional<VoterSet> outgoing,
      Optional<SyncSet> sync,
      List<HistoryEntry> history,
      long ttlMs,
      Optional<String> systemIdentifier,
      Map<String, Object> config) {
    this(
        term,
        leader,
        elected,
        timeline,
        voters,
        outgoing,
        sync,
        history,
        ttlMs,
        systemIdentifier,
        config,
        Optional.empty(),
        Optional.empty());
  }

  /**
   * Whether a data directory with this generation ID is of the current generation. A cluster
   * without one ignores the ID, which the directory may have from another cluster's backup.
   */
  public boolean isOfGeneration(long id) {
    return generation.filter(it -> it.id() != id).isEmpty();
  }

  /** Whether this is the cluster's own data, and other data has replaced it. */
  public boolean supersedes(String identifier, long id) {
    var isCurrent = systemIdentifier.equals(Optional.of(identifier));
    return isCurrent
        ? !isOfGeneration(id)
        : generation.filter(it -> it.formerIdentifiers().contains(identifier)).isPresent();
  }

  /** Whether a leader of the current generation can have written WAL on this timeline. */
  public boolean isInGeneration(int walTimeline) {
    return generation.filter(it -> walTimeline <= it.lastTimeline()).isEmpty();
  }

  /** Whether an operator gave up this timeline, by replacing the data or recovering a majority. */
  public boolean hasGivenUp(int walTimeline) {
    return !isInGeneration(walTimeline) || MajorityRecovery.hasAbandoned(this, walTimeline);
  }

  /** Whether the data has been replaced, and no leader has been elected since. */
  public boolean awaitsFirstLeader() {
    return generation.isPresent() && elected.isEmpty();
  }

  /** The history of all generations, for display. */
  public List<HistoryEntry> wholeHistory() {
    var former = generation.map(Generation::formerHistory).orElse(List.of());
    return Stream.concat(former.stream(), history.stream()).toList();
  }

  /** Whether these voters are a quorum for this record. */
  public boolean isQuorum(Collection<Voter> answered) {
    return voters.hasMajority(answered)
        && outgoing.map(old -> old.hasMajority(answered)).orElse(true);
  }

  /** Whether these nodes are a quorum if store IDs are ignored. */
  public boolean isMajority(Set<NodeId> nodes) {
    return isMajority(nodes, voters) && outgoing.map(it -> isMajority(nodes, it)).orElse(true);
  }

  private static boolean isMajority(Set<NodeId> nodes, VoterSet of) {
    return of.stores().keySet().stream().filter(nodes::contains).count() > of.stores().size() / 2;
  }

  /** The mode in effect. A pause takes effect only after the bootstrap, which it would block. */
  public Mode mode() {
    return systemIdentifier.isPresent() ? Mode.of(config) : Mode.RUNNING;
  }

  @JsonIgnore
  public boolean isPaused() {
    return mode().isPaused();
  }

  /**
   * The last leader, if the cluster is stopped: paused, with every PostgreSQL to be kept down. With
   * etcd, a restarted agent knows that member only from the configuration. A confirmed hand-back
   * has settled the name for all members.
   */
  public Optional<NodeId> stoppedLeader() {
    return switch (mode()) {
      case RUNNING, PAUSED -> Optional.empty();
      case STOPPED, HANDING_BACK -> elected.or(() -> Mode.lastLeader(config).map(NodeId::new));
      case HANDED_BACK -> Mode.lastLeader(config).map(NodeId::new);
    };
  }

  /** Whether a hand-back keeps this member from becoming the leader. */
  public boolean excludesAsLeader(NodeId member) {
    return Mode.of(config).isHandingBack() && !stoppedLeader().equals(Optional.of(member));
  }

  /** Whether this is a standby cluster, and no demotion is waiting for its synchronous standbys. */
  public boolean followsSource() {
    return sync.isEmpty() && StandbyCluster.isIn(config);
  }

  /** Whether the members elect their leader. The methods below name what follows from it. */
  public boolean hasVoters() {
    return !voters.stores().isEmpty();
  }

  public Backend backend() {
    return hasVoters() ? Backend.ELECTION : Backend.ETCD;
  }

  /** Whether etcd holds the lease, so that members may run Patroni. */
  public boolean usesEtcd() {
    return !hasVoters();
  }

  /**
   * Whether members hear from each other at once. In etcd, a status may be {@code loop_wait} old.
   */
  public boolean hasHeartbeats() {
    return hasVoters();
  }

  /** Whether a synchronous election measures the members' WAL, and its winner fetches the rest. */
  public boolean fetchesWal() {
    return hasVoters();
  }

  /** Whether the record gives a timeline to one member before that member begins it. */
  public boolean reservesTimelines() {
    return hasVoters();
  }

  /** Whether the cluster's data can be replaced by a new {@link Generation}. */
  public boolean hasGenerations() {
    return hasVoters();
  }

  @JsonIgnore
  public Set<NodeId> voterNodes() {
    if (outgoing.isEmpty()) {
      return voters.stores().keySet();
    }
    var nodes = new TreeMap<>(voters.stores());
    nodes.putAll(outgoing.get().stores());
    return nodes.keySet();
  }

  public ClusterRecord ledBy(long newTerm, NodeId newLeader, int newTimeline) {
    return with()
        .term(newTerm)
        .leader(Optional.of(newLeader))
        .elected(Optional.of(newLeader))
        .timeline(newTimeline)
        .build();
  }

  /**
   * The record of a caretaker's term: it has no leader, and the last elected leader is unchanged.
   */
  public ClusterRecord withoutLeader(long newTerm) {
    return with().term(newTerm).leader(Optional.empty()).build();
  }

  public ClusterRecord withVoters(VoterSet newVoters, Optional<VoterSet> old) {
    return with().voters(newVoters).outgoing(old).build();
  }

  /** {@link MemberList#NONE} if the record has none. */
  public MemberList memberList() {
    return members.orElse(MemberList.NONE);
  }

  ClusterRecord withMembers(MemberList list) {
    return withMembers(Optional.of(list));
  }

  /** Drops the oldest entries that do not fit. */
  @Override
  public ClusterRecord withHistory(List<HistoryEntry> entries) {
    return with().history(HistoryEntry.newest(entries, HISTORY_BYTES_MAX)).build();
  }

  public ClusterRecord withSystemIdentifier(String identifier) {
    return withSystemIdentifier(Optional.of(identifier));
  }

  public ClusterRecord withConfig(Map<String, Object> newConfig, long newTtlMs) {
    return with().ttlMs(newTtlMs).config(newConfig).build();
  }

  ClusterRecord withoutGeneration() {
    return withGeneration(Optional.empty());
  }

  ClusterRecord resumed() {
    return withConfig(Mode.resumed(config), ttlMs);
  }
}
