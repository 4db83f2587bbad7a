package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.client.ClientRoutes;
import dev.matriarch.protocol.lifecycle.state.commit.CommitWatch;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.lifecycle.state.commit.Writes;
import dev.matriarch.protocol.lifecycle.state.heard.HeardElection;
import dev.matriarch.protocol.lifecycle.state.heard.HeardMembers;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.Replacement;
import dev.matriarch.protocol.lifecycle.state.request.Restart;
import dev.matriarch.protocol.lifecycle.state.request.Switchover;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.request.Tasks;
import dev.matriarch.protocol.lifecycle.state.server.Cascade;
import dev.matriarch.protocol.lifecycle.state.server.Cures;
import dev.matriarch.protocol.lifecycle.state.server.Eligibility;
import dev.matriarch.protocol.lifecycle.state.server.Failures;
import dev.matriarch.protocol.lifecycle.state.server.GuardianWatch;
import dev.matriarch.protocol.lifecycle.state.server.Health;
import dev.matriarch.protocol.lifecycle.state.server.KnownData;
import dev.matriarch.protocol.lifecycle.state.server.Rejoining;
import dev.matriarch.protocol.lifecycle.state.server.Retries;
import dev.matriarch.protocol.lifecycle.state.server.SeenPostgres;
import dev.matriarch.protocol.lifecycle.state.server.SlotWatch;
import dev.matriarch.protocol.lifecycle.state.server.WalFence;
import dev.matriarch.protocol.lifecycle.state.server.Work;
import dev.matriarch.protocol.lifecycle.state.server.Yielding;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.EarlyFollowing;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.Hold;
import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Everything that the agent knows about its own node.
 *
 * @param readings as of the last decision
 * @param dynamic the settings of the cluster record, or those of the agent's file before there is
 *     one
 * @param handover the order that a switchover has given; only while this node holds the lease
 */
public record NodeState(
    LocalMember member,
    HostObservations readings,
    HeardElection election,
    DynamicSettings dynamic,
    HeardMembers members,
    SeenPostgres postgres,
    Work work,
    Retries retries,
    Eligibility eligibility,
    Rejoining rejoining,
    Cascade cascade,
    Failures failures,
    WalFence walFence,
    GuardianWatch guardian,
    Tasks tasks,
    AgentStop stop,
    Optional<Switchover> switchover,
    Optional<SwitchoverOrder> handover,
    Optional<Restart> restart,
    Optional<PlannedStop> plannedStop,
    MajorUpgrade upgrade,
    Replacement replacement,
    SyncProgress sync,
    CommitWatch commits,
    Writes writes,
    Health health,
    Cures cures,
    SlotWatch slots,
    Yielding yielding,
    ClientRoutes clients,
    ElectionRequests requests,
    Reported reported) {
  private static final Duration ABSENT_UNTIL_LOST = Duration.ofMillis(500);

  public static NodeState initial(LocalMember member, DynamicSettings dynamic) {
    return new NodeState(
        member,
        HostObservations.NONE,
        HeardElection.NOTHING,
        dynamic,
        HeardMembers.NOBODY,
        SeenPostgres.NOTHING,
        Work.NONE,
        Retries.NONE,
        Eligibility.FULL,
        Rejoining.UNKNOWN,
        Cascade.NONE,
        Failures.NONE,
        WalFence.OPEN,
        GuardianWatch.IDLE,
        Tasks.NONE,
        AgentStop.NOT_ASKED,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        MajorUpgrade.NONE,
        Replacement.NONE,
        SyncProgress.NONE,
        CommitWatch.NONE,
        Writes.UNKNOWN,
        Health.UNKNOWN,
        Cures.NONE,
        SlotWatch.NONE,
        Yielding.NONE,
        ClientRoutes.NONE,
        ElectionRequests.NONE,
        Reported.NOTHING);
  }

  public NodeId self() {
    return member.id();
  }

  public LeaseView lease() {
    return election.view().lease();
  }

  public ElectionOrders orders() {
    return election.view().orders();
  }

  public boolean holdsLease() {
    return lease() instanceof LeaseView.Mine;
  }

  public Optional<ClusterRecord> record() {
    return lease().known();
  }

  /**
   * The timeline that members should be on: the record's, or in a standby cluster the leader's. It
   * is 0 without a record.
   */
  public int timeline() {
    var reserved = record().map(ClusterRecord::timeline).orElse(0);
    if (!followsSource()) {
      return reserved;
    }
    var own = postgres.standby().map(InstanceStatus.Standby::timeline);
    var leaders = holdsLease() ? Optional.<MemberStatus>empty() : leaderStatus();
    // A standby may be ahead of a new leader that has not reached the source yet.
    var ahead = leaders.filter(MemberStatus::streams).isEmpty() ? own : Optional.<Integer>empty();
    return Stream.of(ahead, leaders.flatMap(MemberStatus::timeline))
        .flatMap(Optional::stream)
        .max(Integer::compare)
        .orElse(reserved);
  }

  public boolean followsSource() {
    return record().filter(ClusterRecord::followsSource).isPresent();
  }

  /** The source, if this node leads a standby cluster. */
  public Optional<StandbyCluster> ownSource() {
    return holdsLease() ? dynamic.standbyCluster() : Optional.empty();
  }

  /** What the local WAL has to match: the leader's, or on a standby leader the source's. */
  public Optional<NodeId> upstream() {
    return ownSource().map(StandbyCluster::id).or(this::leader);
  }

  public long term() {
    return record().map(ClusterRecord::term).orElse(0L);
  }

  public Optional<SyncSet> syncSet() {
    return record().flatMap(ClusterRecord::sync);
  }

  public boolean isSynchronous() {
    return syncSet().isPresent();
  }

  public Ranking ranking() {
    return Ranking.of(record(), dynamic.synchronous().mode(), members().all().values());
  }

  /** The configured policy, with the sites as {@code leader} would see them. */
  public SyncPolicy syncPolicy(NodeId leader) {
    var policy = dynamic.synchronous().under(record());
    if (policy.placement().rule() == CrossSite.ANY) {
      return policy;
    }
    var sites = new HashMap<>(members.sites());
    sites.put(self(), readings.tags().site().orElse(""));
    return policy.with(policy.placement().around(leader, sites));
  }

  /** Whether this node is on the site of the member that was elected last. */
  public boolean isOnLeadersSite() {
    return readings
        .tags()
        .site()
        .filter(own ->
            record()
                .flatMap(ClusterRecord::elected)
                .filter(it -> it.equals(self()) || own.equals(members.sites().get(it)))
                .isPresent())
        .isPresent();
  }

  /** Whether a clone or rewind is running, or an operator's request for one is waiting. */
  public boolean isRebuilding() {
    return tasks.asked().filter(NodeTask::rebuilds).isPresent()
        || work.busy().filter(Operation::rebuildsData).isPresent();
  }

  public Mode mode() {
    return record().map(ClusterRecord::mode).orElse(Mode.RUNNING);
  }

  public boolean isPaused() {
    return mode().isPaused();
  }

  public boolean isInMaintenance() {
    return dynamic.maintenance().contains(self());
  }

  /** Whether the operator manages this PostgreSQL instead of the agent. */
  public boolean isLeftToOperator() {
    return isPaused() || isInMaintenance();
  }

  public Optional<NodeId> leader() {
    return switch (lease()) {
      case LeaseView.Mine _ -> Optional.of(self());
      case LeaseView.Theirs(var leader, _) -> Optional.of(leader);
      case LeaseView.Vacant _, LeaseView.Loading _, LeaseView.Mute _ -> Optional.empty();
    };
  }

  /**
   * Whether this node holds the lease, and its PostgreSQL runs in the role that follows from it.
   */
  public boolean servesAsLeader() {
    return holdsLease()
        && work.busy().filter(it -> it.state().isPresent() || it.makesPrimary()).isEmpty()
        && (followsSource()
            ? postgres.standby().isPresent()
            : postgres.primary().filter(it -> it.timeline() == timeline()).isPresent());
  }

  public Optional<MemberStatus> leaderStatus() {
    return leader().flatMap(members::of);
  }

  /**
   * Whether the leader has named this node as its successor. That holds after the leader has
   * released the lease, so that the other standbys stream from here until a member leads.
   */
  public boolean isNamedSuccessor() {
    return EarlyFollowing.isSuccessor(
        self(), leader().or(election::predecessor).flatMap(members::of));
  }

  /** Whether the leader or an operator has chosen this node, in any kind of switchover. */
  public boolean isChosenSuccessor() {
    return isNamedSuccessor()
        || switchover().filter(it -> it.plan().successor().equals(self())).isPresent()
        || election.view().departure().flatMap(Departure::successor).equals(Optional.of(self()));
  }

  /** Whether this node is the leader, or was the last one. */
  public boolean wasElectedLast() {
    return record().flatMap(ClusterRecord::elected).equals(Optional.of(self()));
  }

  /** Clients wait for a switchover, or soon will, so checks that only advise are put off. */
  public boolean isSwitchingOver() {
    return EarlyFollowing.isUnderWay(members.all().values().stream());
  }

  /** Whether {@code node} has left this leader's heartbeats unanswered for more than a moment. */
  public boolean isLost(NodeId node, Duration now) {
    return election.present().isLost(node, ABSENT_UNTIL_LOST, now);
  }

  public KnownData data() {
    if (member.witness()) {
      return new KnownData.Empty();
    }
    if (new PinnedData(this).mismatch().isPresent() || postgres.ahead().isPresent()) {
      return new KnownData.Disowned();
    }
    return hasSupersededData() && postgres.seen().orElseThrow() instanceof Observation.Seen.Down
        ? new KnownData.Disowned()
        : postgres.data();
  }

  public HaView.FenceState fenceState() {
    if (!walFence.isClosed()) {
      return HaView.FenceState.OPEN;
    }
    return postgres.data() instanceof KnownData.Measured
        ? HaView.FenceState.MEASURED
        : HaView.FenceState.CLOSED;
  }

  public Instance instance(Duration now) {
    return new LocalInstance(this, now).instance();
  }

  /** Whether the data directory belongs to another cluster. */
  public boolean isForeign(Instance instance) {
    return record().filter(instance::isForeignTo).isPresent();
  }

  /** Whether the data directory, running or not, has data that the cluster has since replaced. */
  public boolean hasSupersededData() {
    if (record().flatMap(ClusterRecord::generation).isEmpty()) {
      return false;
    }
    return postgres
        .observed()
        .flatMap(look ->
            look.systemIdentifier()
                .filter(it -> record().orElseThrow().supersedes(it, look.generation())))
        .isPresent();
  }

  /** What the members are told about the pause of PgBouncer. */
  public Optional<Hold> publishedHold() {
    var extraMs = upgrade.outage().map(it -> it.limit().toMillis());
    return clients.hold().map(it -> it.published(extraMs));
  }

  /** Whether clients of a new primary wait for its first standby. Background work waits too. */
  public boolean awaitsFirstStandby(Duration now) {
    return isSynchronous() && postgres.awaitsFirstStandby(now);
  }

  public boolean receivesOnlyFromArchive() {
    return ownSource().map(it -> it.hosts().isEmpty()).orElse(readings().tags().noStream());
  }

  /**
   * The configured tags, restricted by diverged WAL, by maintenance, by another collation or by a
   * setting that this agent cannot honor.
   */
  public Tags effectiveTags() {
    var own =
        readings().duties().collationFault().isPresent() && !holdsLease()
            ? readings().tags().with("noloadbalance", true)
            : readings().tags();
    // Once stopped it has no data that counts, and accept-data must be able to make it the leader.
    if (postgres().ahead().isPresent() && reported().state() != PgState.STOPPED) {
      return own.aheadOfLeader();
    }
    if (isInMaintenance()) {
      return own.inMaintenance();
    }
    // Patroni does not report its slots in the form that this agent needs to follow them.
    var leavesSlotsToPatroni =
        record().filter(it -> it.usesEtcd() && it.config().containsKey("slots")).isPresent()
            && members().all().values().stream().anyMatch(it -> it.ability().isEmpty());
    return leavesSlotsToPatroni ? own.asBystander("slots") : own;
  }
}
