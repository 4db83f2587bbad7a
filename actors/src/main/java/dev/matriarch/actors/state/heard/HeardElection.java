package dev.matriarch.actors.state.heard;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * What the election says.
 *
 * @param incarnation the number of the data directory that it was told of last
 * @param lost while nobody leads, the last position that was heard of a leader
 * @param predecessor who was heard to lead last, this node apart
 * @param storeFull see {@link ElectionView}
 */
public record HeardElection(
    LeaseView lease,
    ElectionOrders orders,
    Optional<Long> incarnation,
    Optional<Position> lost,
    Present present,
    Optional<NodeId> predecessor,
    boolean storeFull) {
  public static final HeardElection NOTHING =
      new HeardElection(
          new LeaseView.Loading(),
          ElectionOrders.NONE,
          Optional.empty(),
          Optional.empty(),
          Present.NOBODY,
          Optional.empty(),
          false);

  public HeardElection heard(ElectionView outlook, Duration now) {
    return new HeardElection(
        outlook.lease(),
        outlook.orders(),
        outlook.incarnation(),
        outlook.lost(),
        present.heard(outlook.present(), now),
        outlook.lease() instanceof LeaseView.Theirs(var leader, _)
            ? Optional.of(leader)
            : predecessor,
        outlook.storeFull());
  }

  /** Whether {@code outlook} only renews the lease that is known, or tells of more who answer. */
  public boolean isRenewedBy(ElectionView outlook) {
    return outlook.orders().equals(orders)
        && outlook.incarnation().equals(incarnation)
        && outlook.storeFull() == storeFull
        && outlook.present().containsAll(present.nodes())
        && outlook.lease() instanceof LeaseView.Mine(var ballot, _, var record)
        && lease instanceof LeaseView.Mine(var oldBallot, _, var oldRecord)
        && ballot.equals(oldBallot)
        && record.equals(oldRecord);
  }
}
