package dev.matriarch.protocol.lifecycle.standby;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the cascades of the simulator do not reach. */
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

  @ParameterizedTest(name = "the same receiver: {0}")
  @ValueSource(booleans = {false, true})
  void onlyALastingStreamKeepsAStandbyWithItsParent(boolean lasts) {
    var node = new DrivenNode();
    var parent = new Endpoint("10.0.0.3", 5432);
    node.tags = new Tags(Map.of("replicatefrom", "c"));
    node.members(
        Statuses.primary(B, new Endpoint("10.0.0.2", 5432), Samples.TIMELINE),
        Statuses.streaming(new Incarnation(C, 1), parent, "0/9")
            .withTimeline(Optional.of(Samples.TIMELINE))
            .withUpstream(Optional.of(B)));
    node.lease(new LeaseView.Theirs(B, Samples.record(Samples.TIMELINE)));

    for (var tenths = 0; tenths < 40; tenths++) {
      if (!node.state.work().isIdle()) {
        node.end();
      }
      node.now = node.now.plusMillis(100);
      var receiver = Optional.of(tenths / 5);
      var phase = tenths % 5;
      node.see(
          DivergedReceiverTest.withReceiver(
              parent, receiver.filter(_ -> phase == 4 || (lasts && phase == 3))));
      if (tenths == 20) {
        assertThat(node.state.cascade().parent()).contains(C);
      }
    }

    assertThat(node.state.cascade().parent().isPresent()).isEqualTo(lasts);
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
