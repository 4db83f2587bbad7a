package dev.matriarch.protocol.status;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.pooler.Hold;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.Progress;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The status that a member publishes to the others. The component names are part of the wire
 * format. An optional component is also empty if the sender is an older agent, or Patroni, and does
 * not report it.
 *
 * @param version the agent's version
 * @param apiUrl {@code http://host:port/patroni}
 * @param postgres the address of its PostgreSQL; empty on a witness
 * @param rebuilding the clone or rewind in progress
 * @param timeline the timeline of its newest WAL
 * @param location on a primary, the end of flushed WAL
 * @param received on a replica, the end of received WAL; not below {@code replayed}
 * @param replayed on a replica, the end of replayed WAL
 * @param replicationState {@code streaming}, {@link #FROM_ARCHIVE} or {@link #WAITING}
 * @param systemIdentifier that of its data, while PostgreSQL runs or if the data is foreign
 * @param cluster the system identifier in its newest cluster record
 * @param ready on a primary, it is on the record's timeline and has checkpointed since its
 *     promotion, so others may rewind and clone from it. On the successor in a switchover, other
 *     standbys can follow it
 * @param transport the unique address of its actor system, {@code pekko://…#uid}
 * @param transportPeers the actor systems in its Pekko cluster, including itself; empty until it
 *     has joined
 * @param incarnation the ID of its data directory in synchronous mode, once assigned
 * @param ability whether it could become the leader
 * @param trouble for operators, why commits fail, a standby does not stream, or PostgreSQL is down
 * @param upstream the member that its standby streams from, if known
 * @param earlyFollowers set by the leader before a switchover
 * @param leaderEnd on a replica, the end of the leader's WAL as known when {@code received} and
 *     {@code replayed} were read. A newer value would overstate the lag
 * @param pendingParameters changed parameters that need a restart
 * @param scheduledRestart the scheduled restart, as the REST API shows it
 * @param rehearsal the result of the failover rehearsal; empty on a witness
 * @param replacedAlive for operators, that a failover replaced this member as the leader while it
 *     was still running, and which timeout would have avoided that
 * @param problems the warnings and alarms of {@code conditions} as text, which the REST API shows
 * @param archiveBacklog only on a primary with {@code archive_mode = on}, if known
 * @param backup only if it watches the backups as the leader, has taken one, or knows of a restore
 *     test
 * @param slots only while PostgreSQL is running
 * @param hold the leader's request to pause PgBouncer before a planned stop
 * @param poolers only if the agent controls a PgBouncer
 * @param procedure the {@link Procedure#command} that the agent is running
 * @param conditions what only this member can know about itself
 * @param serverLog the path of PostgreSQL's log
 * @param warmth only on a standby that prewarms its cache
 * @param archiveRepair only while the WAL archive has a gap, or this member has WAL set aside
 * @param disks those of its PostgreSQL, {@linkplain DiskSpace#rounded rounded}
 */
@RecordBuilder
public record MemberStatus(
    NodeId node,
    String version,
    String apiUrl,
    Optional<Endpoint> postgres,
    PgState state,
    PgRole role,
    Optional<Rebuilding> rebuilding,
    Optional<Integer> timeline,
    Optional<Lsn> location,
    Optional<Lsn> received,
    Optional<Lsn> replayed,
    Optional<String> replicationState,
    Optional<String> systemIdentifier,
    Optional<String> cluster,
    Optional<Integer> serverVersion,
    Tags tags,
    boolean pendingRestart,
    boolean paused,
    boolean ready,
    String transport,
    Set<String> transportPeers,
    Optional<Long> incarnation,
    Optional<Ability> ability,
    Optional<String> trouble,
    Optional<NodeId> upstream,
    Optional<EarlyFollowers> earlyFollowers,
    Optional<Lsn> leaderEnd,
    Optional<List<PendingParameter>> pendingParameters,
    Optional<Map<String, Object>> scheduledRestart,
    Optional<Rehearsal> rehearsal,
    Optional<String> replacedAlive,
    Optional<List<String>> problems,
    Optional<ArchiveBacklog> archiveBacklog,
    Optional<BackupReport> backup,
    Optional<SlotReport> slots,
    Optional<Hold> hold,
    Optional<List<PoolerReport>> poolers,
    Optional<String> procedure,
    Optional<List<Condition>> conditions,
    Optional<String> serverLog,
    Optional<Warmth> warmth,
    Optional<ArchiveRepair> archiveRepair,
    Optional<List<DiskSpace>> disks)
    implements MemberStatusBuilder.With {

  /** The replication state of a delayed replica that replays what it holds before it connects. */
  public static final String WAITING = "waiting";

  public static final String FROM_ARCHIVE = "in archive recovery";

  public MemberStatus {
    transportPeers = OrderedCopy.set(transportPeers);
    scheduledRestart = scheduledRestart.map(OrderedCopy::map);
  }

  /** What is not set is empty, as on a member without data. */
  public static MemberStatusBuilder builder(NodeId node) {
    return MemberStatusBuilder.builder()
        .node(node)
        .version("")
        .apiUrl("")
        .state(PgState.STOPPED)
        .role(PgRole.UNINITIALIZED)
        .tags(Tags.NONE)
        .transport("")
        .transportPeers(Set.of());
  }

  /** Whether its agent cannot use the voter state file. */
  @JsonIgnore
  public boolean isMute() {
    return ability.filter(it -> it.hindrances().contains(Hindrance.MUTE)).isPresent();
  }

  /** The host and port in {@link #transport}; empty for a Patroni member. */
  public Optional<Endpoint> agentAddress() {
    var from = transport.indexOf('@') + 1;
    var to = transport.indexOf('#');
    if (from == 0 || to < from) {
      return Optional.empty();
    }
    try {
      return Optional.of(Endpoint.parse(transport.substring(from, to)));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /**
   * Whether this member's data directory is in {@code set}, and the set requires a standby. The set
   * includes the leader.
   */
  public boolean isIn(SyncSet set) {
    return set.copies() > 1
        && incarnation.filter(it -> set.members().contains(new Incarnation(node, it))).isPresent();
  }

  /** Patroni does not report whether it could be promoted. */
  public boolean runsMatriarch() {
    return ability.isPresent();
  }

  /**
   * Whether the change is urgent for other members, which choose their upstream or route clients by
   * it.
   */
  public boolean hasUrgentChangeSince(MemberStatus before) {
    return hasAwaitedChangeSince(before)
        || !before.timeline().equals(timeline)
        || before.ready() != ready
        || !before.upstream().equals(upstream);
  }

  /**
   * Whether another member may be waiting for the change. None waits for a timeline, an upstream or
   * readiness to go, as they do for a moment while a server changes its upstream or is promoted.
   */
  public boolean hasAwaitedChangeSince(MemberStatus before) {
    return before.state() != state
        || before.role() != role
        || (timeline.isPresent() && !before.timeline().equals(timeline))
        || (ready && !before.ready())
        || (upstream.isPresent() && !before.upstream().equals(upstream))
        || !before.earlyFollowers().equals(earlyFollowers)
        || !before.hold().equals(hold)
        || !before.procedure().equals(procedure)
        || !before.uncountedPoolers().equals(uncountedPoolers());
  }

  private List<PoolerReport> uncountedPoolers() {
    return poolers.orElse(List.of()).stream().map(it -> it.withClients(Optional.empty())).toList();
  }

  /** Whether nothing has changed but WAL positions and the list of slots, which has them too. */
  public boolean hasOnlyAdvancedSince(MemberStatus before) {
    return withoutPositions().equals(before.withoutPositions());
  }

  private MemberStatus withoutPositions() {
    return with()
        .location(Optional.empty())
        .received(Optional.empty())
        .replayed(Optional.empty())
        .leaderEnd(Optional.empty())
        .slots(slots.map(it -> new SlotReport(List.of(), it.ready(), it.used())))
        .build();
  }

  /** Whether its PostgreSQL is running on this timeline. */
  public boolean runsOn(int wanted) {
    return state == PgState.RUNNING && timeline.equals(Optional.of(wanted));
  }

  /** The state of its PostgreSQL as shown to operators and monitoring. */
  @JsonIgnore
  public String stateText() {
    return rebuilding.map(Rebuilding::state).orElse(state.text());
  }

  /** Why its rewind or clone has not begun, if the synchronous set still counts on its data. */
  @JsonIgnore
  public Optional<String> awaitsRebuild() {
    return conditions.orElse(List.of()).stream()
        .filter(it -> it.has(ConditionCode.REBUILD_WAITING))
        .map(Condition::text)
        .findFirst();
  }

  /** Whether its standby receives WAL from another server right now. */
  @JsonIgnore
  public boolean streams() {
    return replicationState.equals(Optional.of("streaming"));
  }

  /** Whether it streams, or intentionally does not because it is delayed or archive-only. */
  @JsonIgnore
  public boolean replicates() {
    return replicates(
        replicationState.orElse(""), tags.noStream() || role == PgRole.STANDBY_LEADER);
  }

  public static boolean replicates(String state, boolean mayUseOnlyArchive) {
    return state.equals("streaming")
        || state.equals(WAITING)
        || (state.equals(FROM_ARCHIVE) && mayUseOnlyArchive);
  }

  /** Bytes of WAL that a replica has received and not replayed. */
  @JsonIgnore
  public long toReplay() {
    return received.flatMap(end -> replayed.map(at -> end.bytes() - at.bytes())).orElse(0L);
  }

  @JsonIgnore
  public Progress progress() {
    return new Progress(received, replayed, leaderEnd);
  }

  /** The end of the WAL that this member holds. */
  @JsonIgnore
  public Optional<Lsn> newest() {
    return location.or(() -> received).or(() -> replayed);
  }

  /** The logical slots that consumers could use after the promotion of this standby. */
  @JsonIgnore
  public Set<String> readySlots() {
    return slots.map(SlotReport::ready).orElse(Set.of());
  }

  @JsonIgnore
  public PrimaryDuties duties() {
    return ability.flatMap(Ability::duties).orElse(PrimaryDuties.NONE);
  }

  public RestoreTestReport restoreTests() {
    return backup.flatMap(BackupReport::tests).orElse(RestoreTestReport.NONE);
  }

  /** The backlog that a standby remembers: that of the most recent primary to report its status. */
  public static Optional<ArchiveBacklog> rememberedBacklog(
      Optional<ArchiveBacklog> before, Optional<MemberStatus> leader) {
    return leader
        .filter(it -> it.role() == PgRole.PRIMARY && it.location().isPresent())
        .map(MemberStatus::archiveBacklog)
        .orElse(before);
  }
}
