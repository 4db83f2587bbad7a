package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A snapshot of what the election permits and requires, for the rest of the agent.
 *
 * @param incarnation the number of the data directory as last reported to the election; if the
 *     directory has another one now, an order to renumber it is outdated
 * @param reachableVoters on a leader, the voters that have answered a recent heartbeat, including
 *     itself
 * @param needsPosition whether a fresh WAL position will soon be needed: the leader has been silent
 *     for half of {@code suspicion}, or this node is seeking re-election
 * @param successorAwaitsWal whether this node is the named successor, and is waiting for an
 *     observation that shows all WAL of the old leader
 * @param lastLeaderPosition while there is no leader, the last position that a leader reported
 * @param overdueSince when the leader's last heartbeat arrived, if the next one is overdue
 * @param departure while there is no leader, how another member's leadership ended, if known
 * @param dcsFull etcd is full, so no member could take over a lease that this node released
 * @param addressUntil until when this leader may hold the virtual IP addresses
 * @param saveTime for operators: how long a recent write of the voter state took; zero if there was
 *     none
 * @param store the ID of the voter state file; empty with etcd
 * @param fencedAt on a leader, where the WAL of its voters ended; see {@link FencedVoters}
 * @param releases {@link LocalPostgres#releases} as last reported to the election, which has
 *     therefore processed that many requests
 * @param confirmed the highest that this node has heard of; empty while it follows a leader
 */
@RecordBuilder
public record ElectionView(
    LeaseView lease,
    ElectionOrders orders,
    Optional<Long> incarnation,
    Set<NodeId> reachableVoters,
    boolean needsPosition,
    boolean successorAwaitsWal,
    Optional<Position> lastLeaderPosition,
    Optional<Duration> overdueSince,
    Optional<Departure> departure,
    boolean dcsFull,
    Optional<Duration> addressUntil,
    Duration saveTime,
    Optional<StoreId> store,
    Map<Incarnation, Position> fencedAt,
    int releases,
    Optional<Confirmed> confirmed)
    implements ElectionViewBuilder.With {
  private static final Duration SLOW_SAVE = Duration.ofSeconds(1);

  public ElectionView {
    reachableVoters = OrderedCopy.set(reachableVoters);
  }

  /** A view without an overdue heartbeat, a departure, an address lease or a slow save. */
  public ElectionView(
      LeaseView lease,
      ElectionOrders orders,
      Optional<Long> incarnation,
      Set<NodeId> reachableVoters,
      boolean needsPosition,
      boolean successorAwaitsWal,
      Optional<Position> lastLeaderPosition) {
    this(
        lease,
        orders,
        incarnation,
        reachableVoters,
        needsPosition,
        successorAwaitsWal,
        lastLeaderPosition,
        Optional.empty(),
        Optional.empty(),
        false,
        Optional.empty(),
        Duration.ZERO,
        Optional.empty(),
        Map.of(),
        0,
        Optional.empty());
  }

  public ElectionView with(FencedVoters voters) {
    var isWon = lease instanceof LeaseView.Mine mine && mine.ballot().equals(voters.ballot());
    return withFencedAt(isWon ? voters.positions() : Map.of());
  }

  /** A warning about a slow save, to be prefixed with the member's name. */
  public Optional<String> diskProblem() {
    return Optional.of(saveTime)
        .filter(it -> it.compareTo(SLOW_SAVE) >= 0)
        .map(it ->
            "has waited %d s for a write of its voter state file, which delays elections. Check whether the disk of cluster.data_dir is slow or full."
                .formatted(it.toSeconds()));
  }

  /** With another lease, and with what {@code newer} knows from the answers to heartbeats. */
  public ElectionView withLease(LeaseView next, ElectionView newer) {
    return with()
        .lease(next)
        .reachableVoters(newer.reachableVoters)
        .addressUntil(newer.addressUntil)
        .build();
  }

  /**
   * The view of a voter that cannot use its state file. The orders remain, so a fence stays in
   * place.
   */
  public static ElectionView mute(ElectionView last) {
    return new ElectionView(
        new LeaseView.Mute(last.lease().known()),
        last.orders(),
        Optional.empty(),
        Set.of(),
        false,
        false,
        Optional.empty());
  }
}
