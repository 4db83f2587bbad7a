package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.Upstream;
import dev.matriarch.actors.postgres.guardian.GuardianLink;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.state.OperationResult.Against;
import dev.matriarch.actors.state.heard.HeardElection;
import dev.matriarch.actors.state.heard.HeardMembers;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.GoalRules;
import dev.matriarch.protocol.node.HandsOffRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.operator.EarlyFollowing;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.ArchiveBacklog;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncView;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * What the supervisor knows at the moment, and the immutable pictures it makes of that. Touched by
 * its actor only.
 */
public final class NodeState {
  private static final int RECOVERIES_MAX = 3;
  private static final Duration ABSENT_UNTIL_LOST = Duration.ofMillis(500);

  private final NodeId self;
  private final boolean witness;
  private final Set<NodeId> configured;
  private final Map<String, Object> foundingConfig;
  private Map<String, Object> readConfig;
  private DynamicSettings dynamic;
  private HeardElection election = HeardElection.NOTHING;
  private HeardMembers members = HeardMembers.NOBODY;
  private final SeenPostgres postgres = new SeenPostgres();
  private Optional<ArchiveBacklog> archiveBacklog = Optional.empty();
  private final Problems problems = new Problems();
  private final Work work = new Work(problems);
  private final WalFence walFence = new WalFence();
  private final Tasks tasks = new Tasks();
  private final Leaving leaving = new Leaving();
  private final GuardianLink guardian = new GuardianLink();
  private final FailoverTracker failovers = new FailoverTracker();
  private WriteHealth writes = WriteHealth.UNKNOWN;
  private int crashes;
  private int failedRecoveries;
  private Duration ableAfter = Duration.ZERO;

  public NodeState(
      NodeId self, boolean witness, Set<NodeId> configured, Map<String, Object> foundingConfig) {
    this.self = self;
    this.witness = witness;
    this.configured = Set.copyOf(configured);
    this.foundingConfig = foundingConfig;
    readConfig = foundingConfig;
    dynamic = DynamicSettingsReader.read(foundingConfig).settings();
  }

  public NodeId self() {
    return self;
  }

  /** Whether this node has no PostgreSQL. */
  public boolean isWitness() {
    return witness;
  }

  /** All members that the agent's own file names. */
  Set<NodeId> configured() {
    return configured;
  }

  public HeardElection election() {
    return election;
  }

  /** The dynamic configuration of the record; before there is one, the agent's own file's. */
  public DynamicSettings dynamic() {
    return dynamic;
  }

  /** Takes in what the election says. */
  public void heard(ElectionView outlook, Duration now) {
    var before = leader();
    election = election.heard(outlook, now);
    failovers.heard(outlook, dynamic.detection(), now);
    if (!(outlook.lease() instanceof LeaseView.Mine)) {
      tasks.handOver(Optional.empty());
    }
    if (!before.equals(leader())) {
      crashes = 0;
      work.anotherLeads();
    }
    var config = outlook.lease().known().map(ClusterRecord::config).orElse(foundingConfig);
    if (!config.equals(readConfig)) {
      readConfig = config;
      dynamic = DynamicSettingsReader.read(config).settings();
    }
  }

  /** Whether it has left heartbeats unanswered for more than a moment. */
  boolean isLost(NodeId node, Duration now) {
    return election.present().isLost(node, ABSENT_UNTIL_LOST, now);
  }

  public HeardMembers members() {
    return members;
  }

  /** What the most recent primary, this node or another, had not archived; empty: not known. */
  public Optional<ArchiveBacklog> archiveBacklog() {
    return archiveBacklog;
  }

  public void archiveBacklogIs(Optional<ArchiveBacklog> backlog) {
    archiveBacklog = backlog;
  }

  public Problems problems() {
    return problems;
  }

  /** Takes in who is heard, and what of each. */
  public void heard(SortedMap<NodeId, MemberStatus> all) {
    members = members.heard(all);
  }

  /**
   * Takes an observation in.
   *
   * @param runs whether the process that the guardian watches is there: then PostgreSQL runs,
   *     whatever its files say
   */
  public void saw(Observation look, boolean runs, Duration now) {
    members = members.looked(leaderStatus());
    if (postgres.saw(look, runs, work, timeline(), now)) {
      work.streams();
    }
    switch (postgres.observed().orElseThrow().seen()) {
      case Seen.Up _ -> {
        work.settled();
        work.runs();
        if (postgres.isSteady(now)) {
          crashes = 0;
        }
      }
      case Seen.Down _, Seen.NoData _, Seen.Unusable _, Seen.Killed _ -> {
        work.settled();
        if (work.busy().isEmpty()) {
          ended(now);
        }
      }
      case Seen.Starting(_, var asPrimary) -> {
        if (!asPrimary) {
          work.settled();
        }
      }
      case Seen.Promoting _, Seen.Silent _ -> {}
    }
  }

  /** What the local PostgreSQL shows. */
  public SeenPostgres postgres() {
    return postgres;
  }

  /** The standby has WAL up to there. */
  public void received(Position end) {
    postgres.received(end);
  }

  /**
   * Its process has ended.
   *
   * @param byGuardian at the end of the lease: then it is no crash
   */
  public void postmasterGone(boolean byGuardian, Duration now) {
    if (work.busy().isEmpty() && byGuardian) {
      postgres.ended();
    } else if (work.busy().isEmpty()) {
      ended(now);
    }
    postgres.unseen();
  }

  /** For whom the commits of the local primary wait; empty: it is not known. */
  public void waitsFor(Optional<SyncView.Postgres> standbys) {
    postgres.waitsFor(standbys);
  }

  /** How the commits of the local primary fare. */
  public WriteHealth writes() {
    return writes;
  }

  /** They fare like that. */
  public void writesAre(WriteHealth health) {
    writes = health;
  }

  /** How often in a row the primary crashed, or could not be made. */
  public int crashes() {
    return crashes;
  }

  /** From when on this node may be elected again. */
  public Duration ableAfter() {
    return ableAfter;
  }

  /** The guardian process; {@code GuardianKeeper} speaks to it. */
  public GuardianLink guardian() {
    return guardian;
  }

  public FailoverTracker failovers() {
    return failovers;
  }

  /** What is being done to PostgreSQL. */
  public Work work() {
    return work;
  }

  /** An operation begins; returned is what it asks before it follows anybody. */
  public FollowGate begins(Decision decision) {
    var gate = walFence.begins(decision);
    work.begins(decision);
    decision.operation().ifPresent(it -> tasks.begins(it, dynamic));
    return gate;
  }

  /** That shall not begin before. */
  public void putsOff(Operation operation, Duration until) {
    work.rests(operation, until);
  }

  /** The disk on which PostgreSQL could not start has room again. */
  public void hasRoomAgain() {
    work.restsNoMore(Operation.START_PRIMARY);
  }

  public WalFence walFence() {
    return walFence;
  }

  /** What operators want. */
  public Tasks tasks() {
    return tasks;
  }

  /** An operator stops this agent. */
  public void stops() {
    tasks.stop();
  }

  /**
   * An operator wants it.
   *
   * @return whether an operation that is under way is to be ended for it
   */
  public boolean asked(NodeTask task) {
    return tasks.ask(task);
  }

  /** An operator wants another to lead; empty: no more, or it was called off. */
  public void handsOver(Optional<SwitchoverOrder> order) {
    tasks.handOver(order.filter(_ -> election.lease() instanceof LeaseView.Mine));
  }

  /** It is about to be decided what to do; {@link #view} says on what. */
  public void turns(Duration now) {
    if (election.orders().fenceFor().isPresent()) {
      walFence.closeIfPossible();
    }
    leaving.turns(this, now);
  }

  public HaView view(Duration now) {
    var goal =
        GoalRules.of(
            self,
            election.lease(),
            election.orders(),
            members.all(),
            members.addresses(),
            tasks.isStopping() && leaving.isOver(),
            tasks.handover().filter(SwitchoverOrder::isDue).map(SwitchoverOrder::successor));
    var instance = instance(now);
    return new HaView(
        self,
        goal,
        instance,
        election.lease(),
        guardian.fence(now),
        election.orders().forData(postgres.incarnation(), election.incarnation()),
        walFence.seal(),
        walFence.told(),
        postgres.incarnation().isPresent()
            && election.incarnation().equals(postgres.incarnation())
            && election.orders().incarnation().isEmpty(),
        work.busy(),
        work.resting(now, goal.nextLeader().or(this::leader)),
        leader().flatMap(it -> work.rejoin(new Against(it, term()), now)),
        crashes,
        postgres.observed().filter(Observation::isTooSmall).isPresent(),
        isUnfounded(),
        ElectionReport.obstacle(this, now),
        postgres.endingSince().map(now::minus),
        leaving.successor(this),
        election
            .predecessor()
            .filter(it -> !isLost(it, now))
            .flatMap(members::of)
            .filter(WritePathRules::takesBack)
            .map(MemberStatus::node),
        tasks.next(dynamic(), isStuck(instance)),
        writes.verdict(),
        WritePathRules.patience(dynamic(), Duration.ofSeconds(3), Duration.ofSeconds(1)),
        isPaused() || isInMaintenance()
            ? Optional.of(new HaView.Pause(isPaused(), work.hasStopped()))
            : Optional.empty());
  }

  private boolean isStuck(Instance instance) {
    return instance instanceof Instance.Silent
        || instance instanceof Instance.Starting
        || (instance instanceof Instance.Standby && leader().isEmpty());
  }

  /** Whether operators see to this member's PostgreSQL alone. */
  public boolean isInMaintenance() {
    return dynamic.maintenance().contains(self);
  }

  /** Whether operators see to PostgreSQL, as the record says. */
  public boolean isPaused() {
    return election.lease().known().filter(ClusterRecord::isPaused).isPresent();
  }

  /** Whether the primary may run on without a lease. */
  public boolean mayOutliveLease(Duration now) {
    return HandsOffRules.mayOutliveLease(
        election.lease(), election.orders(), guardian.fence(now), self, members.all().values());
  }

  private boolean isUnfounded() {
    return members.knowNoCluster(self, configured)
        && election.lease().known().flatMap(it -> it.systemIdentifier()).isEmpty();
  }

  public Instance instance(Duration now) {
    return new LocalInstance(this, now).instance();
  }

  /** Whether the data are another cluster's: they are left alone, whatever is decided. */
  public boolean isForeign(Instance instance) {
    return election.lease().known().filter(instance::isForeignTo).isPresent();
  }

  public Optional<NodeId> leader() {
    return switch (election.lease()) {
      case LeaseView.Mine _ -> Optional.of(self);
      case LeaseView.Theirs(var leader, _) -> Optional.of(leader);
      case LeaseView.Vacant _, LeaseView.Loading _, LeaseView.Mute _ -> Optional.empty();
    };
  }

  public Optional<MemberStatus> leaderStatus() {
    return leader().flatMap(members::of);
  }

  /**
   * Whether the leader has said that it will hand over to this node. Who has let the lease go says
   * it on, and the others stream from here until somebody leads.
   */
  public boolean isNamedSuccessor() {
    return EarlyFollowing.isSuccessor(
        self, leader().or(election::predecessor).flatMap(members::of));
  }

  public Optional<Upstream> upstreamOf(NodeId leader) {
    return members.addressOf(leader).map(it -> Upstream.of(leader, it, election.lease()));
  }

  /** As the record says; the election then needs exact positions. */
  public boolean isSynchronous() {
    return election.lease().known().flatMap(it -> it.sync()).isPresent();
  }

  /**
   * Whether this primary is so new that no standby streams from it yet. Clients wait for the first
   * one, and what can wait leaves it the processors for that long.
   */
  public boolean awaitsFirstStandby(Duration now) {
    return isSynchronous() && postgres.awaitsFirstStandby(now);
  }

  /** The record's; 0: there is none. */
  public int timeline() {
    return election.lease().known().map(it -> it.timeline()).orElse(0);
  }

  /** As the record says, the oldest first. */
  public List<HistoryEntry> history() {
    return election.lease().known().map(ClusterRecord::history).orElse(List.of());
  }

  public long term() {
    return election.lease().known().map(it -> it.term()).orElse(0L);
  }

  public void hasWritten(ControlData control) {
    if (work.busy().equals(Optional.of(Operation.STOP))) {
      var how = Instance.Shutdown.PRIMARY_CLEAN;
      postgres.hasWritten(new Seen.Down(control.systemIdentifier(), control.newest(), how));
    }
  }

  /** PostgreSQL has ended although no operation of ours was to end it. */
  private void ended(Duration now) {
    if (postgres.ended()) {
      crashed(now);
    }
  }

  /** Counts a primary that crashed, or could not be made. */
  void crashed(Duration now) {
    if (crashes + 1 >= HaView.CRASHES_MAX) {
      rests(now);
    }
    crashes = WritePathRules.crashesAfter(crashes, writes.fullDisk());
  }

  public void rests(Duration now) {
    ableAfter = now.plus(dynamic().ttl()).plusSeconds(5);
  }

  /** What recovery could not repair several times over has to be cloned. */
  void recovered(boolean done, Duration now) {
    failedRecoveries = done ? 0 : failedRecoveries + 1;
    if (failedRecoveries >= RECOVERIES_MAX) {
      failedRecoveries = 0;
      work.notJudged();
      var why = Optional.of("crash recovery has failed repeatedly");
      leader()
          .map(it -> new OperationResult.Learned.Judged(Rejoin.CLONE, new Against(it, term()), why))
          .ifPresent(it -> work.judged(it, now));
    }
  }
}
