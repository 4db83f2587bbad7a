package dev.matriarch.http.status;

import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.explain.ClusterConditions;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.server.Progress;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A member's view, evaluated at a given time, because the lease may have expired since the view was
 * made.
 *
 * @param now the time since the host's boot
 * @param own the local standby's WAL positions; may be newer than the view
 */
public record NodeSnapshot(NodeView view, Duration now, Progress own) {

  public NodeSnapshot(NodeView view, Duration now) {
    this(view, now, view.self().progress());
  }

  /**
   * This snapshot with fresh WAL positions of the standby. The leader's position is the higher of
   * the two known values.
   */
  NodeSnapshot with(Progress newer) {
    var end =
        Stream.of(newer.leaderEnd(), leaderLsn()).flatMap(Optional::stream).max(Lsn::compareTo);
    return new NodeSnapshot(view, now, new Progress(newer.received(), newer.replayed(), end));
  }

  /** This snapshot as if the local standby had no lag. */
  NodeSnapshot caughtUp() {
    var end = sourceLsn();
    return new NodeSnapshot(view, now, new Progress(end, end, end));
  }

  /** A member's role in synchronous replication. */
  enum SyncPart {
    NONE,
    SYNC,
    QUORUM
  }

  boolean holdsLock() {
    return view.holdsLease() && now.compareTo(view.leaseUntil()) < 0;
  }

  Duration leaseLeft() {
    return holdsLock() ? view.leaseUntil().minus(now) : Duration.ZERO;
  }

  /**
   * Whether this node holds the lease although the others may already have elected a successor. In
   * synchronous mode they do not wait for the lease, only for {@code suspicion}.
   *
   * @param atLeast how long the lease must not have been renewed, whatever {@code suspicion} is
   */
  boolean mayBeReplaced(Duration atLeast) {
    var timing = ElectionTiming.of(view.settings().detection());
    return view.record()
        .filter(it -> holdsLock() && it.hasHeartbeats() && it.sync().isPresent())
        .map(it -> timing.lease(it.ttlMs()))
        .map(lease -> timing.fenceTimeout().filter(it -> it.compareTo(lease) < 0).orElse(lease))
        .map(lease -> lease.minus(leaseLeft()))
        // After ttl was raised, the lease is short until the next heartbeat is answered.
        .map(since ->
            view.failovers()
                .heartbeats()
                .renewal()
                .map(it -> now.minus(it.at()))
                .filter(it -> it.compareTo(since) < 0)
                .orElse(since))
        .filter(sinceRenewal -> sinceRenewal.compareTo(timing.suspicion()) > 0)
        .filter(sinceRenewal -> sinceRenewal.compareTo(atLeast) > 0)
        .isPresent();
  }

  /** The leader; empty if that is this member and its lease has expired. */
  Optional<NodeId> leader() {
    return view.leader().filter(node -> !node.equals(view.self().node()) || holdsLock());
  }

  boolean leads(NodeId node) {
    return leader().filter(node::equals).isPresent();
  }

  boolean unlocked() {
    return view.record().isEmpty() || leader().isEmpty();
  }

  /** Whether PostgreSQL runs, and answered when it was last asked. */
  boolean running() {
    return view.self().state() == PgState.RUNNING && view.self().serverVersion().isPresent();
  }

  /** PostgreSQL's state; empty if it is running but not responding. */
  Optional<PgState> state() {
    return Optional.of(view.self().state()).filter(it -> it != PgState.RUNNING || running());
  }

  /** The latest WAL position that the leader has reported. */
  Optional<Lsn> leaderLsn() {
    return leader().flatMap(view::statusIfReachable).flatMap(MemberStatus::newest);
  }

  /**
   * The reference position for the local standby's lag, preferably sampled together with the
   * standby's own.
   */
  Optional<Lsn> sourceLsn() {
    return own.leaderEnd().or(this::leaderLsn);
  }

  /**
   * A member's replication lag in bytes; empty without a leader.
   *
   * @param held the position that the member last reported
   */
  Optional<Long> lag(MemberStatus member, Lsn held) {
    return leaderLsn().map(newest -> held.bytesBehind(member.leaderEnd().orElse(newest)));
  }

  /**
   * A member's synchronous role. It belongs to the data directory, not the name, so a reinitialized
   * member does not inherit it.
   */
  SyncPart syncPart(MemberStatus member) {
    return view.record()
        .filter(record -> !led(member.node(), record))
        .filter(record -> record.sync().filter(member::isIn).isPresent())
        .map(record -> isQuorumMode(record) ? SyncPart.QUORUM : SyncPart.SYNC)
        .orElse(SyncPart.NONE);
  }

  /** This member's synchronous role; none unless it is running as a replica. */
  SyncPart ownSyncPart() {
    var replicates = running() && view.self().role() == PgRole.REPLICA;
    return replicates ? syncPart(view.self()) : SyncPart.NONE;
  }

  /** Whether the member is the leader, or was the last one and has no successor yet. */
  private boolean led(NodeId node, ClusterRecord record) {
    return leader().or(record::elected).filter(node::equals).isPresent();
  }

  /**
   * The limits used in explanations. The cluster record may be newer than this member's settings.
   */
  Explanation.Limits limits() {
    return new Explanation.Limits(
        view.settings().maximumLagOnFailoverBytes(),
        view.record()
            .map(record -> SynchronousKeys.policy(record.config()))
            .orElseGet(() -> view.settings().synchronous()));
  }

  List<Condition> conditions() {
    return ClusterConditions.of(view, limits(), now);
  }

  Optional<LeaderLoss> leaderLoss() {
    return LeaderLoss.of(view, limits(), now);
  }

  private static boolean isQuorumMode(ClusterRecord record) {
    return SynchronousKeys.policy(record.config()).mode() == SyncMode.QUORUM;
  }
}
