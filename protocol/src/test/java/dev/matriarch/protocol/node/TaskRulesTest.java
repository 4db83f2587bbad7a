package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Instance;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator's request never takes precedence over an action that the cluster needs. */
@Tag("simulation")
class TaskRulesTest extends HaPolicySpace {
  private static final Instance PRIMARY =
      new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(100)));
  private static final LeaseView LEADS = mine(Optional.of(OURS));
  private static final LeaseView FOLLOWS = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));

  @Test
  void aRestartWaitsUntilNothingElseIsToBeDone() {
    everywhereWith(
        NodeTask.RESTART,
        (view, with) -> {
          var without = HaPolicy.decide(view);
          return with.equals(without)
              || (without instanceof Decision.Stay
                  && view.busy().isEmpty()
                  && !(view.goal() instanceof Goal.Down)
                  && isUp(view.instance()));
        });
  }

  private static boolean isUp(Instance instance) {
    return instance instanceof Instance.Primary || instance instanceof Instance.Standby;
  }

  @Test
  void onlyAStandbyOfALeaderIsReinitialized() {
    everywhereWith(
        NodeTask.REBUILD,
        (view, with) ->
            with.equals(HaPolicy.decide(view))
                || (view.lease() instanceof LeaseView.Theirs
                    && !(view.instance() instanceof Instance.Primary)));
  }

  @Test
  void aPrimaryIsRestartedCleanlyUnderItsLease() {
    var view = view(PRIMARY, LEADS, HELD);
    view.task = Optional.of(NodeTask.RESTART);
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.Stop(false, "a restart was requested"));
    view.task = Optional.of(NodeTask.CONFIGURE);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Configure.class);
  }

  @Test
  void aStoppedStandbyIsClonedOnceItsLeaderIsReady() {
    var stopped = INSTANCES.stream().filter(Instance.Stopped.class::isInstance).findFirst();
    var view = view(stopped.orElseThrow(), FOLLOWS, new HaView.GuardianDeadline.None());
    view.task = Optional.of(NodeTask.REBUILD);
    view.leaderReady = false;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
    view.leaderReady = true;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Clone.class);
  }
}
