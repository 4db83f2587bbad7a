package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * What the election lets a node do, and wants it to do, at one moment.
 *
 * @param incarnation the number of the data directory that it was told of last; unless that is the
 *     directory's own, what the orders say of it is out of date
 * @param present on a leader, the voters that have answered a recent heartbeat; it is one of them
 * @param quiet how much WAL there is here may be asked for soon: the leader was not heard for half
 *     of the time after which it counts as lost, or this node leads and stands again
 * @param heir this node is to lead next, and waits a moment to be seen to hold all WAL of the old
 *     leader
 * @param lost while nobody leads, the last position that was heard of a leader
 * @param overdueSince when the leader's last heartbeat arrived, if the next one is overdue
 * @param departure while there is no leader, how another member ceased to be it, if that is known
 * @param storeFull etcd is full, so no member could take over a lease that this node gave up
 * @param addressUntil how long this leader may hold the virtual IP addresses
 * @param saveTime for operators: how long a recent write of the voter state took; zero if there was
 *     none
 */
public record ElectionView(
    LeaseView lease,
    ElectionOrders orders,
    Optional<Long> incarnation,
    Set<NodeId> present,
    boolean quiet,
    boolean heir,
    Optional<Position> lost,
    Optional<Duration> overdueSince,
    Optional<Departure> departure,
    boolean storeFull,
    Optional<Duration> addressUntil,
    Duration saveTime) {
  private static final Duration SLOW_SAVE = Duration.ofSeconds(1);

  public ElectionView {
    present = OrderedCopy.set(present);
  }

  /** No leader has departed. */
  public ElectionView(
      LeaseView lease,
      ElectionOrders orders,
      Optional<Long> incarnation,
      Set<NodeId> present,
      boolean quiet,
      boolean heir,
      Optional<Position> lost,
      Optional<Duration> overdueSince) {
    this(
        lease,
        orders,
        incarnation,
        present,
        quiet,
        heir,
        lost,
        overdueSince,
        Optional.empty(),
        false,
        Optional.empty(),
        Duration.ZERO);
  }

  /** No heartbeat is overdue either. */
  public ElectionView(
      LeaseView lease,
      ElectionOrders orders,
      Optional<Long> incarnation,
      Set<NodeId> present,
      boolean quiet,
      boolean heir,
      Optional<Position> lost) {
    this(lease, orders, incarnation, present, quiet, heir, lost, Optional.empty());
  }

  public ElectionView withAddressUntil(Optional<Duration> until) {
    return new ElectionView(
        lease,
        orders,
        incarnation,
        present,
        quiet,
        heir,
        lost,
        overdueSince,
        departure,
        storeFull,
        until,
        saveTime);
  }

  public ElectionView withSaveTime(Duration time) {
    return new ElectionView(
        lease,
        orders,
        incarnation,
        present,
        quiet,
        heir,
        lost,
        overdueSince,
        departure,
        storeFull,
        addressUntil,
        time);
  }

  /** A sentence without its subject, which is the member. */
  public Optional<String> diskProblem() {
    return Optional.of(saveTime)
        .filter(it -> it.compareTo(SLOW_SAVE) >= 0)
        .map(it ->
            "has waited %d s for a write of its voter state file, which delays elections. Check whether the disk of cluster.data_dir is slow or full."
                .formatted(it.toSeconds()));
  }

  /** With another lease, and with what {@code newer} knows from the answers to heartbeats. */
  public ElectionView withLease(LeaseView next, ElectionView newer) {
    return new ElectionView(
        next,
        orders,
        incarnation,
        newer.present,
        quiet,
        heir,
        lost,
        overdueSince,
        departure,
        storeFull,
        newer.addressUntil,
        saveTime);
  }

  /** What a voter reports while it cannot use its state file. A fence outlives the vote. */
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
