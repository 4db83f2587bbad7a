package dev.matriarch.http.status;

import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Progress;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node's view, judged at a moment: what was true when the view was made may have run out since.
 *
 * @param now on the host's clock since boot
 * @param own how far this node's standby is; may be newer than the view
 */
public record NodeSnapshot(NodeView view, Duration now, Progress own) {

  public NodeSnapshot(NodeView view, Duration now) {
    this(view, now, view.self().progress());
  }

  /** The same, after the standby was looked at again: what was heard of the leader is older. */
  NodeSnapshot with(Progress newer) {
    var end =
        Stream.of(newer.leaderEnd(), leaderLsn()).flatMap(Optional::stream).max(Lsn::compareTo);
    return new NodeSnapshot(view, now, new Progress(newer.received(), newer.replayed(), end));
  }

  /** The same, if this node's standby had all WAL that there is. */
  NodeSnapshot caughtUp() {
    var end = sourceLsn();
    return new NodeSnapshot(view, now, new Progress(end, end, end));
  }

  /** Part of a member in synchronous replication. */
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
        .filter(it -> holdsLock() && it.isElected() && it.sync().isPresent())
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

  /** Never this node by a lease that has run out. */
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

  /** Empty: PostgreSQL runs, and does not answer. */
  Optional<PgState> state() {
    return Optional.of(view.self().state()).filter(it -> it != PgState.RUNNING || running());
  }

  /** The newest WAL that the leader is known to have, by its own word. */
  Optional<Lsn> leaderLsn() {
    return leader().flatMap(view::heard).flatMap(MemberStatus::newest);
  }

  /** What this node's standby is compared with: of the same age as what is known of it. */
  Optional<Lsn> sourceLsn() {
    return own.leaderEnd().or(this::leaderLsn);
  }

  /**
   * How much WAL a member lacks, bytes; empty without a leader.
   *
   * @param held what the member last said to have
   */
  Optional<Long> lag(MemberStatus member, Lsn held) {
    return leaderLsn().map(newest -> held.bytesBehind(member.leaderEnd().orElse(newest)));
  }

  /**
   * By the data that a member has, not by its name: a copy that is still being made is no part of
   * what its predecessor was a part of.
   */
  SyncPart syncPart(MemberStatus member) {
    return view.record()
        .filter(record -> !led(member.node(), record))
        .filter(record -> record.sync().filter(member::isIn).isPresent())
        .map(record -> isQuorumMode(record) ? SyncPart.QUORUM : SyncPart.SYNC)
        .orElse(SyncPart.NONE);
  }

  /** Of this node, as long as it replicates. */
  SyncPart ownSyncPart() {
    var replicates = running() && view.self().role() == PgRole.REPLICA;
    return replicates ? syncPart(view.self()) : SyncPart.NONE;
  }

  /** Or has lost the lease, and nobody has followed it yet. */
  private boolean led(NodeId node, ClusterRecord record) {
    return leader().or(record::elected).filter(node::equals).isPresent();
  }

  /** What explanations go by: the record has it newer than this node's own settings. */
  Explanation.Limits limits() {
    return new Explanation.Limits(
        view.settings().maximumLagOnFailoverBytes(),
        view.record()
            .map(record -> SynchronousKeys.policy(record.config()))
            .orElseGet(() -> view.settings().synchronous()));
  }

  Optional<LeaderLoss> leaderLoss() {
    return LeaderLoss.of(view, limits(), now);
  }

  private static boolean isQuorumMode(ClusterRecord record) {
    return SynchronousKeys.policy(record.config()).mode() == SyncMode.QUORUM;
  }
}
