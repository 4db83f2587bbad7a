package dev.matriarch.protocol.status;

import com.fasterxml.jackson.annotation.JsonIgnore;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a member last said of itself.
 *
 * @param version of the agent
 * @param apiUrl {@code http://host:port/patroni}
 * @param postgres where its PostgreSQL is reached; absent on a witness
 * @param rebuilding absent: its data are neither copied nor rewound, or an agent of an earlier
 *     version does not tell
 * @param timeline of the newest WAL it holds
 * @param location primary: the end of flushed WAL
 * @param received replica: the end of received WAL; not below {@code replayed}
 * @param replayed replica: the end of replayed WAL
 * @param replicationState {@code streaming}, {@code in archive recovery}
 * @param systemIdentifier of its data, while PostgreSQL answers
 * @param cluster the system identifier in the newest record that its voter has stored
 * @param ready whether others may rewind and clone from it: a primary on the record's timeline that
 *     has checkpointed since its promotion. Of a standby that others are to follow before it leads:
 *     whether they can
 * @param transport this life of the agent in the Pekko cluster, {@code pekko://…#uid}
 * @param transportPeers the lives that it sees as members of its Pekko cluster, itself included;
 *     empty: it has not joined
 * @param incarnation the number of its data directory in synchronous mode; absent: none yet
 * @param ability absent: an agent of an earlier version does not tell
 * @param trouble for people: what is wrong with the commits of a leader, why a standby does not
 *     stream, or why PostgreSQL does not run; absent: nothing is known
 * @param upstream the member that its standby streams from; absent: none, or not known
 * @param earlyFollowers of a leader that is about to hand over
 * @param leaderEnd replica: the end of the leader's WAL, as far as it was known when {@code
 *     received} and {@code replayed} were looked at; with a newer one it would seem to lack all
 *     that was written since. Absent: not known, or an agent of an earlier version
 * @param pendingParameters what waits for a restart; absent: an agent of an earlier version, or
 *     none
 * @param scheduledRestart of its PostgreSQL at a later time, as it is shown; absent: as above
 * @param rehearsal absent: a witness, or an agent of an earlier version or of Patroni
 * @param replacedAlive for people: this member was still running when a failover replaced it as the
 *     leader, and which timeout would have been enough; absent: it was not
 * @param problems for people: what has failed on this member and needs attention; absent: nothing
 * @param archiveBacklog absent: not a primary, {@code archive_mode} is not {@code on}, or not known
 * @param backup absent: it neither watches the backups as the leader nor has taken one
 * @param slots absent: PostgreSQL is not running, or an agent of an earlier version or of Patroni
 * @param hold of a leader that is about to stop its primary on purpose
 * @param poolers absent: the agent controls no PgBouncer
 * @param procedure the {@link Procedure#command} that the agent is running
 */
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
    Optional<String> procedure) {

  /** The replication state of a delayed replica that replays what it holds before it connects. */
  public static final String WAITING = "waiting";

  public static final String FROM_ARCHIVE = "in archive recovery";

  public MemberStatus {
    transportPeers = OrderedCopy.set(transportPeers);
    scheduledRestart = scheduledRestart.map(OrderedCopy::map);
  }

  /**
   * Whether commits wait for these data, or for others of the set in their place; the leader is a
   * member of it too.
   */
  public boolean isIn(SyncSet set) {
    return set.copies() > 1
        && incarnation.filter(it -> set.members().contains(new Incarnation(node, it))).isPresent();
  }

  /** Whether others wait for what is new in it: they follow, or send clients, by that. */
  public boolean isNewsAfter(MemberStatus before) {
    return before.state() != state
        || before.role() != role
        || !before.timeline().equals(timeline)
        || before.ready() != ready
        || !before.upstream().equals(upstream)
        || !before.earlyFollowers().equals(earlyFollowers)
        || !before.hold().equals(hold)
        || !before.procedure().equals(procedure)
        || !before.poolers().equals(poolers);
  }

  /** Whether its PostgreSQL is running on this timeline. */
  public boolean runsOn(int wanted) {
    return state == PgState.RUNNING && timeline.equals(Optional.of(wanted));
  }

  /** The state of its PostgreSQL, in the words that monitoring knows. */
  @JsonIgnore
  public String stateText() {
    return rebuilding.map(Rebuilding::state).orElse(state.text());
  }

  /** Whether its standby receives WAL from another server right now. */
  @JsonIgnore
  public boolean streams() {
    return replicationState.equals(Optional.of("streaming"));
  }

  /** Whether it streams, or does not on purpose. */
  @JsonIgnore
  public boolean replicates() {
    return streams()
        || replicationState
            .filter(it ->
                it.equals(WAITING)
                    || (it.equals(FROM_ARCHIVE)
                        && (tags.noStream() || role == PgRole.STANDBY_LEADER)))
            .isPresent();
  }

  /** Why it could not lead, by its own word, for people; empty: it knows of nothing. */
  @JsonIgnore
  public Optional<String> inability() {
    return ability.flatMap(it -> it.reasons().stream().findFirst());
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

  /** Whether it could be promoted, and would keep these logical slots and at least one more. */
  public boolean couldKeepMoreSlots(Set<String> than) {
    var ready = readySlots();
    return ready.size() > than.size()
        && ready.containsAll(than)
        && tags.mayLead()
        && inability().isEmpty();
  }
}
