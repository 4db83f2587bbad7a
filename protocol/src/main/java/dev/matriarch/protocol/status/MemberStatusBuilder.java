package dev.matriarch.protocol.status;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.pooler.Hold;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Builds a {@link MemberStatus} by name. What is not set is empty, as on a member without data. */
public final class MemberStatusBuilder {
  private final NodeId node;
  private String version = "";
  private String apiUrl = "";
  private Optional<Endpoint> postgres = Optional.empty();
  private PgState state = PgState.STOPPED;
  private PgRole role = PgRole.UNINITIALIZED;
  private Optional<Rebuilding> rebuilding = Optional.empty();
  private Optional<Integer> timeline = Optional.empty();
  private Optional<Lsn> location = Optional.empty();
  private Optional<Lsn> received = Optional.empty();
  private Optional<Lsn> replayed = Optional.empty();
  private Optional<String> replicationState = Optional.empty();
  private Optional<String> systemIdentifier = Optional.empty();
  private Optional<String> cluster = Optional.empty();
  private Optional<Integer> serverVersion = Optional.empty();
  private Tags tags = Tags.NONE;
  private boolean pendingRestart;
  private boolean paused;
  private boolean ready;
  private String transport = "";
  private Set<String> transportPeers = Set.of();
  private Optional<Long> incarnation = Optional.empty();
  private Optional<Ability> ability = Optional.empty();
  private Optional<String> trouble = Optional.empty();
  private Optional<NodeId> upstream = Optional.empty();
  private Optional<EarlyFollowers> earlyFollowers = Optional.empty();
  private Optional<Lsn> leaderEnd = Optional.empty();
  private Optional<List<PendingParameter>> pendingParameters = Optional.empty();
  private Optional<Map<String, Object>> scheduledRestart = Optional.empty();
  private Optional<Rehearsal> rehearsal = Optional.empty();
  private Optional<String> replacedAlive = Optional.empty();
  private Optional<List<String>> problems = Optional.empty();
  private Optional<ArchiveBacklog> archiveBacklog = Optional.empty();
  private Optional<BackupReport> backup = Optional.empty();
  private Optional<SlotReport> slots = Optional.empty();
  private Optional<Hold> hold = Optional.empty();
  private Optional<List<PoolerReport>> poolers = Optional.empty();
  private Optional<String> procedure = Optional.empty();
  private Optional<List<Condition>> conditions = Optional.empty();
  private Optional<String> serverLog = Optional.empty();
  private Optional<Warmth> warmth = Optional.empty();
  private Optional<ArchiveRepair> archiveRepair = Optional.empty();
  private Optional<List<DiskSpace>> disks = Optional.empty();

  MemberStatusBuilder(NodeId node) {
    this.node = node;
  }

  public MemberStatusBuilder version(String value) {
    version = value;
    return this;
  }

  public MemberStatusBuilder apiUrl(String value) {
    apiUrl = value;
    return this;
  }

  public MemberStatusBuilder postgres(Optional<Endpoint> value) {
    postgres = value;
    return this;
  }

  public MemberStatusBuilder state(PgState value) {
    state = value;
    return this;
  }

  public MemberStatusBuilder role(PgRole value) {
    role = value;
    return this;
  }

  public MemberStatusBuilder rebuilding(Optional<Rebuilding> value) {
    rebuilding = value;
    return this;
  }

  public MemberStatusBuilder timeline(Optional<Integer> value) {
    timeline = value;
    return this;
  }

  public MemberStatusBuilder location(Optional<Lsn> value) {
    location = value;
    return this;
  }

  public MemberStatusBuilder received(Optional<Lsn> value) {
    received = value;
    return this;
  }

  public MemberStatusBuilder replayed(Optional<Lsn> value) {
    replayed = value;
    return this;
  }

  public MemberStatusBuilder replicationState(Optional<String> value) {
    replicationState = value;
    return this;
  }

  public MemberStatusBuilder systemIdentifier(Optional<String> value) {
    systemIdentifier = value;
    return this;
  }

  public MemberStatusBuilder cluster(Optional<String> value) {
    cluster = value;
    return this;
  }

  public MemberStatusBuilder serverVersion(Optional<Integer> value) {
    serverVersion = value;
    return this;
  }

  public MemberStatusBuilder tags(Tags value) {
    tags = value;
    return this;
  }

  public MemberStatusBuilder pendingRestart(boolean value) {
    pendingRestart = value;
    return this;
  }

  public MemberStatusBuilder paused(boolean value) {
    paused = value;
    return this;
  }

  public MemberStatusBuilder ready(boolean value) {
    ready = value;
    return this;
  }

  public MemberStatusBuilder transport(String value) {
    transport = value;
    return this;
  }

  public MemberStatusBuilder transportPeers(Set<String> value) {
    transportPeers = value;
    return this;
  }

  public MemberStatusBuilder incarnation(Optional<Long> value) {
    incarnation = value;
    return this;
  }

  public MemberStatusBuilder ability(Optional<Ability> value) {
    ability = value;
    return this;
  }

  public MemberStatusBuilder trouble(Optional<String> value) {
    trouble = value;
    return this;
  }

  public MemberStatusBuilder upstream(Optional<NodeId> value) {
    upstream = value;
    return this;
  }

  public MemberStatusBuilder earlyFollowers(Optional<EarlyFollowers> value) {
    earlyFollowers = value;
    return this;
  }

  public MemberStatusBuilder leaderEnd(Optional<Lsn> value) {
    leaderEnd = value;
    return this;
  }

  public MemberStatusBuilder pendingParameters(Optional<List<PendingParameter>> value) {
    pendingParameters = value;
    return this;
  }

  public MemberStatusBuilder scheduledRestart(Optional<Map<String, Object>> value) {
    scheduledRestart = value;
    return this;
  }

  public MemberStatusBuilder rehearsal(Optional<Rehearsal> value) {
    rehearsal = value;
    return this;
  }

  public MemberStatusBuilder replacedAlive(Optional<String> value) {
    replacedAlive = value;
    return this;
  }

  public MemberStatusBuilder problems(Optional<List<String>> value) {
    problems = value;
    return this;
  }

  public MemberStatusBuilder archiveBacklog(Optional<ArchiveBacklog> value) {
    archiveBacklog = value;
    return this;
  }

  public MemberStatusBuilder backup(Optional<BackupReport> value) {
    backup = value;
    return this;
  }

  public MemberStatusBuilder slots(Optional<SlotReport> value) {
    slots = value;
    return this;
  }

  public MemberStatusBuilder hold(Optional<Hold> value) {
    hold = value;
    return this;
  }

  public MemberStatusBuilder poolers(Optional<List<PoolerReport>> value) {
    poolers = value;
    return this;
  }

  public MemberStatusBuilder procedure(Optional<String> value) {
    procedure = value;
    return this;
  }

  public MemberStatusBuilder conditions(Optional<List<Condition>> value) {
    conditions = value;
    return this;
  }

  public MemberStatusBuilder serverLog(Optional<String> value) {
    serverLog = value;
    return this;
  }

  public MemberStatusBuilder archiveRepair(Optional<ArchiveRepair> value) {
    archiveRepair = value;
    return this;
  }

  public MemberStatusBuilder warmth(Optional<Warmth> value) {
    warmth = value;
    return this;
  }

  public MemberStatusBuilder disks(Optional<List<DiskSpace>> value) {
    disks = value;
    return this;
  }

  public MemberStatus build() {
    return new MemberStatus(
        node,
        version,
        apiUrl,
        postgres,
        state,
        role,
        rebuilding,
        timeline,
        location,
        received,
        replayed,
        replicationState,
        systemIdentifier,
        cluster,
        serverVersion,
        tags,
        pendingRestart,
        paused,
        ready,
        transport,
        transportPeers,
        incarnation,
        ability,
        trouble,
        upstream,
        earlyFollowers,
        leaderEnd,
        pendingParameters,
        scheduledRestart,
        rehearsal,
        replacedAlive,
        problems,
        archiveBacklog,
        backup,
        slots,
        hold,
        poolers,
        procedure,
        conditions,
        serverLog,
        warmth,
        archiveRepair,
        disks);
  }
}
