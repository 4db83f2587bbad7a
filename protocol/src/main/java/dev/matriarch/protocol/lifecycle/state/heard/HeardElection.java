package dev.matriarch.protocol.lifecycle.state.heard;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * What the election has reported.
 *
 * @param predecessor the last leader other than this node
 */
public record HeardElection(
    ElectionView view, ReachableMembers present, Optional<NodeId> predecessor) {
  public static final HeardElection NOTHING =
      new HeardElection(
          new ElectionView(
              new LeaseView.Loading(),
              ElectionOrders.NONE,
              Optional.empty(),
              Set.of(),
              false,
              false,
              Optional.empty()),
          ReachableMembers.NOBODY,
          Optional.empty());

  public HeardElection heard(ElectionView next, Duration now) {
    return new HeardElection(
        next,
        present.heard(next.reachableVoters(), now),
        next.lease() instanceof LeaseView.Theirs(var leader, _)
            ? Optional.of(leader)
            : predecessor);
  }

  /** Whether {@code next} only renews this node's lease, or adds voters that answer. */
  public boolean isRenewedBy(ElectionView next) {
    return next.lease() instanceof LeaseView.Mine(var ballot, _, var record)
        && view.lease() instanceof LeaseView.Mine(var oldBallot, _, var oldRecord)
        && ballot.equals(oldBallot)
        && record.equals(oldRecord)
        && next.orders().equals(view.orders())
        && next.incarnation().equals(view.incarnation())
        && next.releases() == view.releases()
        && next.needsPosition() == view.needsPosition()
        && next.dcsFull() == view.dcsFull()
        && next.reachableVoters().containsAll(present.nodes());
  }
}
