package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The agent does not undo an operator's manual changes during a pause. */
class MaintenanceRulesTest extends HaPolicySpace {
  private static final LeaseView LEADS = mine(Optional.of(OURS));
  private static final LeaseView FOLLOWS = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
  private static final LeaseView NOBODY =
      new LeaseView.Vacant(Optional.of(record(Optional.of(OURS))));

  @Test
  void nothingIsStartedStoppedOrReplacedUnasked() {
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        var view = view(instance, lease, HELD).paused(false);
        var decision = HaPolicy.decide(view.build());
        var isSuperseded =
            instance instanceof Instance.Primary(_, var position) && position.timeline() < TIMELINE;
        assertThat(
                !touchesData(decision)
                    || decision instanceof Decision.Promote
                    || decision instanceof Decision.Initialise
                    || decision instanceof Decision.Restore)
            .as("%s, %s: %s", instance, lease, decision)
            .isTrue();
        assertThat(stops(decision) && !isSuperseded)
            .as("%s, %s: %s", instance, lease, decision)
            .isFalse();
      }
    }
  }

  @Test
  void theAgentStartsAServerThatItHasStoppedItself() {
    var down = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN);
    assertThat(HaPolicy.decide(view(down, LEADS, HELD).paused(false).build()))
        .isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(view(down, LEADS, HELD).paused(true).build()))
        .isInstanceOf(Decision.StartPrimary.class);
    var standby = new Instance.Stopped(OURS, TIMELINE, Shutdown.STANDBY);
    assertThat(HaPolicy.decide(view(standby, FOLLOWS, HELD).paused(true).build()))
        .isInstanceOf(Decision.StartStandby.class);
  }

  @Test
  void aRestartStartsAServerThatIsDown() {
    var down = view(new Instance.Stopped(OURS, TIMELINE, Shutdown.STANDBY), FOLLOWS, HELD);
    down.task = Optional.of(NodeTask.RESTART);
    assertThat(HaPolicy.decide(down.paused(false).build()))
        .isInstanceOf(Decision.StartStandby.class);
  }

  @Test
  void aPrimaryKeepsRunningWithoutALeaseUntilItIsReplaced() {
    assertThat(HaPolicy.decide(view(primaryOn(TIMELINE), NOBODY, PAST).paused(false).build()))
        .isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(view(primaryOn(TIMELINE + 1), FOLLOWS, PAST).paused(false).build()))
        .isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(view(primaryOn(TIMELINE - 1), FOLLOWS, PAST).paused(false).build()))
        .isInstanceOf(Decision.Stop.class);
  }

  @Test
  void operatorRequestsAreCarriedOut() {
    var handover = view(primaryOn(TIMELINE), LEADS, HELD).paused(false);
    handover.handover = Optional.of(OTHER);
    assertThat(HaPolicy.decide(handover.build())).isInstanceOf(Decision.Stop.class);
    var restart = view(primaryOn(TIMELINE), LEADS, HELD).paused(false);
    restart.task = Optional.of(NodeTask.RESTART);
    assertThat(HaPolicy.decide(restart.build())).isInstanceOf(Decision.Stop.class);
    var elected = standby(OURS, new Position(TIMELINE - 1, new Lsn(7)), Optional.empty(), PATIENCE);
    assertThat(HaPolicy.decide(view(elected, LEADS, HELD).paused(false).build()))
        .isInstanceOf(Decision.Promote.class);
  }

  @Test
  void theAgentLeavesPostgresRunningOnlyOnceNoDeadlineWouldStopIt() {
    var stopping = view(primaryOn(TIMELINE), LEADS, HELD).paused(false);
    assertThat(MaintenanceRules.leavesRunning(stopping.build())).isFalse();
    stopping = view(primaryOn(TIMELINE), NOBODY, PAST).paused(false);
    assertThat(MaintenanceRules.leavesRunning(stopping.build())).isTrue();
    assertThat(MaintenanceRules.leavesRunning(view(primaryOn(TIMELINE), NOBODY, PAST).build()))
        .isFalse();
  }

  private static Instance primaryOn(int timeline) {
    return new Instance.Primary(OURS, new Position(timeline, new Lsn(7)));
  }
}
