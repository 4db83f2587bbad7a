package dev.matriarch.http;

import dev.matriarch.http.exchange.Identity;
import dev.matriarch.http.status.NodeSnapshot;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.protocol.status.etcd.PatroniFailover;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Builds views of a cluster {@code db1* db2 db3} whose leader {@code db1} is at 5000148; time is
 * {@link #NOW}, leases end 3 s later.
 */
public final class Views {
  public static final NodeId DB1 = new NodeId("db1");
  public static final NodeId DB2 = new NodeId("db2");
  public static final NodeId DB3 = new NodeId("db3");
  public static final Lsn LEADER_LSN = Lsn.parse("0/5000148");
  static final Duration NOW = Duration.ofSeconds(100);
  public static final Duration LEASE_END = Duration.ofSeconds(103);
  public static final Identity IDENTITY = new Identity("0.1.0", "main", DB2);

  public static final DynamicSettings DYNAMIC = settings(false, Set.of(), false);

  private PgState state = PgState.RUNNING;
  private PgRole role = PgRole.REPLICA;
  private Tags tags = Tags.NONE;
  private Optional<Lsn> received = Optional.of(LEADER_LSN);
  private Optional<Lsn> replayed = Optional.of(LEADER_LSN);
  private Optional<String> replicationState = Optional.of("streaming");
  private Ability ability = Ability.FREE;
  private final Map<NodeId, Ability> ofOthers = new TreeMap<>();
  private Optional<EtcdReport> store = Optional.empty();
  private InstanceDetail detail = InstanceDetail.NONE;
  private WritePathStatus writePath = WritePathStatus.HEALTHY;
  private boolean holdsLease;
  private Optional<NodeId> leader = Optional.of(DB1);
  private Optional<SyncSet> sync = Optional.empty();
  private Map<String, Object> config = Map.of("ttl", 5, "loop_wait", 1);
  private List<HistoryEntry> history = List.of();
  private boolean hasRecord = true;
  private UnaryOperator<ClusterRecord> change = UnaryOperator.identity();
  private boolean pause;
  private boolean pendingRestart;
  private NodeId self = DB2;
  private FailoverLog failovers = FailoverLog.EMPTY;
  private Optional<Long> incarnation = Optional.empty();
  private Optional<Lsn> leaderEnd = Optional.empty();
  private Optional<Map<String, Object>> scheduledRestart = Optional.empty();
  private boolean hangs;
  private boolean allStream;
  private Optional<List<Condition>> conditions = Optional.empty();
  private Optional<String> trouble = Optional.empty();
  private Optional<SlotReport> slots = Optional.empty();
  private Optional<List<PoolerReport>> poolers = Optional.empty();
  private Optional<BackupReport> backup = Optional.empty();
  private Set<NodeId> maintenance = Set.of();
  private Rehearsal rehearsal = Rehearsal.PASSED;
  private Optional<Rebuilding> rebuilding = Optional.empty();
  private final SortedMap<NodeId, Silence> unreachable = new TreeMap<>();

  /** The view of the streaming replica {@code db2}. */
  public static Views replica() {
    return new Views();
  }

  /** The view of {@code db1}, which holds the lease. */
  public static Views leader() {
    var views = new Views();
    views.self = DB1;
    views.role = PgRole.PRIMARY;
    views.holdsLease = true;
    views.replicationState = Optional.empty();
    return views;
  }

  public Views rehearsal(Rehearsal own) {
    rehearsal = own;
    return this;
  }

  /** The PgBouncer processes of this node. */
  public Views poolers(List<PoolerReport> reports) {
    poolers = Optional.of(reports);
    return this;
  }

  public Views poolers(PoolerReport.State... states) {
    poolers = Optional.of(Stream.of(states).map(it -> new PoolerReport(it, 0)).toList());
    return this;
  }

  public Views backup(BackupReport report) {
    backup = Optional.of(report);
    return this;
  }

  public Views maintenance(NodeId node) {
    maintenance = Set.of(node);
    return this;
  }

  public Views state(PgState newState) {
    state = newState;
    return this;
  }

  public Views role(PgRole newRole) {
    role = newRole;
    return this;
  }

  public Views tags(Map<String, Object> values) {
    tags = new Tags(values);
    return this;
  }

  public Views received(String lsn) {
    received = Optional.of(Lsn.parse(lsn));
    return this;
  }

  public Views replayed(String lsn) {
    replayed = Optional.of(Lsn.parse(lsn));
    return this;
  }

  public Views replicationState(String newState) {
    replicationState = Optional.of(newState).filter(text -> !text.isEmpty());
    return this;
  }

  public Views detail(InstanceDetail newDetail) {
    detail = newDetail;
    return this;
  }

  public Views trouble(String text) {
    trouble = Optional.of(text);
    return this;
  }

  /** Sets this node's replication slots. The other nodes report none. */
  public Views slots(ReplicationSlot... own) {
    slots = Optional.of(new SlotReport(List.of(own), Set.of()));
    return detail(
        new InstanceDetail(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            false,
            List.of(),
            List.of(own)));
  }

  public Views told(String latestEndLsn) {
    leaderEnd = Optional.of(Lsn.parse(latestEndLsn));
    return this;
  }

  public Views holdsLease(boolean holds) {
    holdsLease = holds;
    return this;
  }

  public Views leaderless() {
    leader = Optional.empty();
    return this;
  }

  public Views sync(Object mode) {
    sync = Optional.of(new SyncSet(Set.of(new Incarnation(DB1, 1), new Incarnation(DB2, 2)), 2));
    config = Map.of("ttl", 5, "synchronous_mode", mode);
    return this;
  }

  /** No synchronous standby: the leader is the only member of the synchronous set. */
  public Views alone(Object mode) {
    sync = Optional.of(new SyncSet(Set.of(new Incarnation(DB1, 1)), 1));
    config = Map.of("ttl", 5, "synchronous_mode", mode);
    return this;
  }

  /** This node's PostgreSQL runs, and did not answer when it was last asked. */
  public Views hanging() {
    hangs = true;
    received = Optional.empty();
    replayed = Optional.empty();
    return replicationState("");
  }

  /** Sets the ID of this node's data directory. The default is the number in its name. */
  public Views incarnation(long number) {
    incarnation = Optional.of(number);
    return this;
  }

  public Views config(Map<String, Object> newConfig) {
    config = newConfig;
    return this;
  }

  public Views history(List<HistoryEntry> entries) {
    history = entries;
    return this;
  }

  public Views failovers(FailoverLog log) {
    failovers = log;
    return this;
  }

  /** A switchover from db2 to db1. */
  public static Failover won(long term) {
    var phases = new TreeMap<FailoverPhase, Duration>();
    phases.put(FailoverPhase.SUSPECTED, Duration.ofMillis(12));
    phases.put(FailoverPhase.WAITED, Duration.ofMillis(50));
    phases.put(FailoverPhase.FENCED, Duration.ofMillis(18));
    phases.put(FailoverPhase.CHOSEN, Duration.ofMillis(9));
    return new Failover(
            term,
            3,
            Optional.of(DB2),
            DB1,
            true,
            "the leader handed over: no commit has succeeded for 10 s: there is no answer",
            1,
            phases,
            NOW,
            Failover.State.PROMOTING)
        .reached(FailoverPhase.PROMOTED, Failover.State.ATTACHING, NOW.plusMillis(85))
        .reached(FailoverPhase.ATTACHED, Failover.State.COMPLETE, NOW.plusMillis(295));
  }

  public static FailoverLog log(Failover... won) {
    return new FailoverLog(won.length, List.of(won));
  }

  public Views after(RecordChange recordChange) {
    change = recordChange::apply;
    return this;
  }

  public Views withoutRecord() {
    hasRecord = false;
    return this;
  }

  public Views pause() {
    pause = true;
    return this;
  }

  /** Makes the node unreachable, and keeps its last status. */
  public Views silent(NodeId node) {
    var last = Optional.ofNullable(view().members().get(node));
    unreachable.put(node, new Silence(Instant.ofEpochSecond(1_772_360_402, 7), last));
    return this;
  }

  /** Sets the clone or rewind that db3 is running. */
  public Views rebuilding(Rebuilding work) {
    rebuilding = Optional.of(work);
    return this;
  }

  private static DynamicSettings settings(boolean pause, Set<NodeId> maintenance, boolean backsUp) {
    return DynamicSettings.builder()
        .pause(pause)
        .maintenance(maintenance)
        .backup(
            backsUp
                ? Optional.of(new BackupSettings("main", Duration.ofHours(36)))
                : Optional.empty())
        .build();
  }

  /** A condition that this node reports about itself. */
  public Views reporting(Condition condition) {
    conditions = Optional.of(List.of(condition));
    return this;
  }

  /** Otherwise db3 is stopped, and the leader does not know db2. */
  public Views allStreaming() {
    allStream = true;
    return this;
  }

  public Views pendingRestart() {
    pendingRestart = true;
    return this;
  }

  /** Schedules a restart of this node. */
  public Views scheduledRestart(Map<String, Object> planned) {
    scheduledRestart = Optional.of(planned);
    return this;
  }

  public Views writing(WritePathStatus status) {
    writePath = status;
    return this;
  }

  public NodeView view() {
    var status = status(self);
    var members = new TreeMap<NodeId, MemberStatus>();
    members.put(DB1, leaderStatus());
    members.put(DB3, stopped());
    if (allStream) {
      Stream.of(DB2, DB3).forEach(it -> members.put(it, streaming(it)));
    }
    members.put(self, status);
    return new NodeView(
        "main",
        status,
        detail,
        holdsLease,
        holdsLease ? LEASE_END : Duration.ZERO,
        leader,
        Optional.empty(),
        members,
        unreachable,
        List.of(DB1, DB2, DB3),
        Optional.of(change.apply(record())).filter(_ -> hasRecord),
        Optional.of(Instant.ofEpochSecond(1_772_360_402)),
        settings(pause, maintenance, backup.isPresent()),
        NOW.plusSeconds(1),
        "stay",
        writePath,
        failovers,
        store,
        Map.of(),
        List.of(new DiskSpace("data", 3L << 30, 8L << 30)));
  }

  public Optional<NodeSnapshot> picture() {
    return pictureAt(NOW);
  }

  public Optional<NodeSnapshot> pictureAt(Duration now) {
    return Optional.of(new NodeSnapshot(view(), now));
  }

  /** A row of {@code pg_stat_replication} in synchronous mode. */
  public static ReplicationRow sender(NodeId node) {
    return new ReplicationRow(
        "replicator",
        node + "_e743c7b6776246bb",
        Optional.of("10.0.0.2"),
        "streaming",
        "async",
        0,
        Optional.of(LEADER_LSN));
  }

  ClusterRecord record() {
    return new ClusterRecord(
        7,
        leader,
        leader,
        3,
        new VoterSet(
            new TreeMap<>(
                Map.of(DB1, new StoreId("s1"), DB2, new StoreId("s2"), DB3, new StoreId("s3")))),
        Optional.empty(),
        sync,
        history,
        5000,
        Optional.of("7412345678901234567"),
        config);
  }

  private MemberStatus status(NodeId node) {
    var primary = role == PgRole.PRIMARY;
    return member(
        node,
        state,
        role,
        Optional.of(LEADER_LSN).filter(_ -> primary),
        received.filter(_ -> !primary),
        replayed.filter(_ -> !primary),
        replicationState,
        tags);
  }

  private MemberStatus leaderStatus() {
    return member(
        DB1,
        PgState.RUNNING,
        PgRole.PRIMARY,
        Optional.of(LEADER_LSN),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        new Tags(Map.of("zone", "a")));
  }

  private MemberStatus streaming(NodeId node) {
    var end = Optional.of(LEADER_LSN);
    return member(
        node,
        PgState.RUNNING,
        PgRole.REPLICA,
        Optional.empty(),
        end,
        end,
        Optional.of("streaming"),
        Tags.NONE);
  }

  private MemberStatus stopped() {
    return member(
        DB3,
        PgState.STOPPED,
        PgRole.REPLICA,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Tags.NONE);
  }

  private MemberStatus member(
      NodeId node,
      PgState itsState,
      PgRole itsRole,
      Optional<Lsn> location,
      Optional<Lsn> itsReceived,
      Optional<Lsn> itsReplayed,
      Optional<String> itsReplicationState,
      Tags itsTags) {
    var host = "10.0.0." + node.value().substring(2);
    return MemberStatus.builder(node)
        .version("0.1.0")
        .apiUrl("http://" + host + ":8008/patroni")
        .postgres(Optional.of(new Endpoint(host, 5432)))
        .state(itsState)
        .role(itsRole)
        .rebuilding(rebuilding.filter(_ -> node.equals(DB3)))
        .timeline(Optional.of(3).filter(_ -> itsState == PgState.RUNNING))
        .location(location)
        .received(itsReceived)
        .replayed(itsReplayed)
        .replicationState(itsReplicationState)
        .systemIdentifier(Optional.of("7412345678901234567"))
        .cluster(Optional.of("7412345678901234567"))
        .serverVersion(
            Optional.of(150_012)
                .filter(_ -> itsState == PgState.RUNNING && !(hangs && node.equals(self))))
        .tags(itsTags)
        .pendingRestart(pendingRestart && node.equals(self))
        .paused(pause)
        .transport("pekko://matriarch@" + host + ":7400#1")
        .transportPeers(Set.of("pekko://matriarch@" + host + ":7400#1"))
        .incarnation(
            incarnation
                .filter(_ -> node.equals(self))
                .or(() -> Optional.of(Long.valueOf(node.value().substring(2))))
                .filter(_ -> sync.isPresent()))
        .ability(
            Optional.of(node.equals(self) ? ability : ofOthers.getOrDefault(node, Ability.FREE)))
        .trouble(trouble.filter(_ -> node.equals(self)))
        .conditions(conditions.filter(_ -> node.equals(self)))
        .leaderEnd(leaderEnd.filter(_ -> node.equals(self)))
        .pendingParameters(
            Optional.of(List.of(new PendingParameter("max_connections", "100", "200")))
                .filter(_ -> pendingRestart && node.equals(self)))
        .scheduledRestart(scheduledRestart.filter(_ -> node.equals(self)))
        .rehearsal(Optional.of(node.equals(self) ? rehearsal : Rehearsal.PASSED))
        .backup(backup.filter(_ -> node.equals(self)))
        .slots(slots.filter(_ -> node.equals(self)))
        .poolers(poolers.filter(_ -> node.equals(self)))
        .build();
  }

  public Views missing(NodeId server) {
    ability = ability(new Access(Set.of(), Set.of(server), true, false));
    return this;
  }

  /** This node's connections to the leader's PostgreSQL have been failing for seconds. */
  public Views missingPrimary() {
    return contact(Duration.ofSeconds(10), true);
  }

  public Views contact(Duration missedFor, boolean followed) {
    return history(new PrimaryContact.History(missedFor, followed, Duration.ZERO));
  }

  /** This standby streams, but has been behind the leader for this long. */
  public Views late(Duration lag) {
    return history(new PrimaryContact.History(Duration.ZERO, true, lag));
  }

  private Views history(PrimaryContact.History history) {
    return detail(detail.with(detail.service(), history, detail.draining(), 0));
  }

  /** This primary is about to stop on request. */
  public Views draining() {
    return detail(detail.with(detail.service(), detail.primary(), true, 0));
  }

  public Views sawPatroniWin(PatroniFailover failover) {
    store =
        Optional.of(
            new EtcdReport(
                Optional.empty(), Optional.empty(), EtcdSpace.UNKNOWN, Optional.of(failover)));
    return this;
  }

  /** The cluster uses etcd, which answers. */
  public Views withEtcd() {
    store = Optional.of(new EtcdReport(Optional.empty(), Optional.empty(), EtcdSpace.UNKNOWN));
    return this;
  }

  /** The last connection of db1 to this node's PostgreSQL failed. */
  public Views missedByLeader() {
    ofOthers.put(DB1, ability(new Access(Set.of(), Set.of(self), true, false)));
    return this;
  }

  /** The last connection of db3 to the leader's PostgreSQL succeeded. */
  public Views thirdReachesPrimary() {
    ofOthers.put(DB3, ability(new Access(Set.of(DB1), Set.of(), true, false)));
    return this;
  }

  private static Ability ability(Access access) {
    return new Ability(
        Set.of(),
        Optional.empty(),
        true,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(access),
        Optional.empty(),
        Optional.empty());
  }
}
