package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A corrected configuration always arrives, and delays nothing that safety needs. */
class ConfigureRulesTest extends HaPolicySpace {
  private static final LeaseView LEADS = mine(Optional.of(OURS));
  private static final LeaseView FOLLOWS = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
  private static final LeaseView VACANT = new LeaseView.Vacant(FOLLOWS.known());
  private static final Instance SILENT =
      new Instance.Unresponsive(Optional.of(OURS), false, PATIENCE);
  private static final Instance STANDBY =
      standby(OURS, new Position(TIMELINE, new Lsn(7)), Optional.of(OTHER), Duration.ZERO);

  private static ViewBuilder changed(Instance instance, LeaseView lease) {
    var view = view(instance, lease, HELD);
    view.task = Optional.of(NodeTask.CONFIGURE);
    return view;
  }

  private static Decision duringAFence(ViewBuilder view, FenceState state) {
    var ballot = new Ballot(6, OTHER, StoreId.UNKNOWN);
    view.orders = new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty());
    view.fenceState = state;
    return HaPolicy.decide(view.build());
  }

  @Test
  void aStandbyIsConfiguredWhetherItAnswersOrNotAndWithOrWithoutALeader() {
    for (var instance : List.of(STANDBY, SILENT, new Instance.Starting(Optional.of(OURS), false))) {
      for (var lease : List.of(FOLLOWS, VACANT, new LeaseView.Mute(FOLLOWS.known()))) {
        assertThat(HaPolicy.decide(changed(instance, lease).build()))
            .as("%s, %s", instance, lease)
            .isInstanceOf(Decision.Configure.class);
      }
    }
  }

  @Test
  void aPrimaryThatDoesNotAnswerIsConfiguredUntilItHasToBeStopped() {
    assertThat(HaPolicy.decide(changed(silentPrimary(Duration.ZERO), LEADS).build()))
        .isInstanceOf(Decision.Configure.class);
    assertThat(HaPolicy.decide(changed(silentPrimary(PATIENCE), LEADS).build()))
        .isInstanceOf(Decision.Stop.class);
  }

  @Test
  void aLeaderWhoseWriteHangsResigns() {
    var view = view(silentPrimary(PATIENCE.multipliedBy(2)), LEADS, HELD);
    view.busy = Optional.of(Operation.CONFIGURE);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Resign.class);
  }

  private static Instance silentPrimary(Duration since) {
    return new Instance.Unresponsive(Optional.of(OURS), true, since);
  }

  @Test
  void aServerIsFencedThenConfiguredThenMeasured() {
    for (var instance : List.of(STANDBY, SILENT)) {
      assertThat(duringAFence(changed(instance, VACANT), FenceState.OPEN))
          .isInstanceOf(Decision.Fence.class);
      assertThat(duringAFence(changed(instance, VACANT).resting(Operation.FENCE), FenceState.OPEN))
          .isInstanceOf(Decision.Configure.class);
      assertThat(duringAFence(changed(instance, VACANT), FenceState.CLOSED))
          .isInstanceOf(Decision.Configure.class);
      assertThat(duringAFence(changed(instance, VACANT), FenceState.MEASURED))
          .isInstanceOf(Decision.Configure.class);
    }
  }

  @Test
  void settingsThatCannotBeWrittenDoNotBlockTheFence() {
    assertThat(
            duringAFence(changed(SILENT, VACANT).resting(Operation.CONFIGURE), FenceState.CLOSED))
        .isInstanceOf(Decision.Fence.class);
  }

  @Test
  void settingsReplaceNoOtherWorkAndReachOnlyARunningServerOfThisCluster() {
    everywhereWith(
        NodeTask.CONFIGURE,
        (view, with) -> {
          var without = HaPolicy.decide(view);
          return with.equals(without)
              || (with instanceof Decision.Configure
                  && without instanceof Decision.Stay
                  && view.busy().isEmpty()
                  && !(view.goal() instanceof Goal.Down)
                  && !view.instance().isDown()
                  && !isForeign(view)
                  && view.lease().known().flatMap(ClusterRecord::systemIdentifier).isPresent());
        });
  }
}
