package dev.matriarch.protocol.lifecycle.standby;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An election on a delayed replica. The simulator has cascades. */
class FeedRulesTest {
  private static final Ballot BALLOT = new Ballot(6, C, StoreId.UNKNOWN);

  private static DrivenNode delayedInElection(NodeId synchronous) {
    var node = new DrivenNode();
    node.tags = Tags.NONE.with(Tags.DELAY, "1h").withImplied();
    var set = new SyncSet(Set.of(new Incarnation(B, 1), new Incarnation(synchronous, 1)), 2);
    node.lease(
        new LeaseView.Vacant(
            Optional.of(Samples.record(Samples.TIMELINE).withSync(Optional.of(set)))));
    node.see(Samples.streaming(Samples.TIMELINE));
    node.end(); // writes the configuration
    node.see(Samples.streaming(Samples.TIMELINE));
    node.orders(new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.empty()));
    return node;
  }

  @Test
  void aDelayedStandbyOutsideTheSetPromisesWithoutAFenceOrAPosition() {
    var node = delayedInElection(C);

    assertThat(node.state.work().busy()).isEmpty();
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).isEmpty();
  }

  @Test
  void aDelayedStandbyInTheSetIsFencedLikeAnyStandby() {
    var node = delayedInElection(A);

    assertThat(node.state.work().busy()).contains(Operation.FENCE);
    assertThat(node.report().replication().fencedFor()).isEmpty();
  }

  @Test
  void aStandbyWhoseDelayIsRemovedReportsNoPositionBeforeItIsFenced() {
    var node = delayedInElection(C);

    node.tags = Tags.NONE;
    node.decide();

    assertThat(node.state.work().busy()).contains(Operation.FENCE);
    assertThat(node.report().position()).isEmpty();
  }
}
