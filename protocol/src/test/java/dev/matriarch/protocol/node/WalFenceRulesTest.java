package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** The decisions while the election requires a fence, checked for every possible view. */
class WalFenceRulesTest extends HaPolicySpace {
  private static final Ballot BALLOT = new Ballot(6, OTHER, StoreId.UNKNOWN);
  private static final Position THERE = new Position(TIMELINE, new Lsn(7));
  private static final ElectionOrders FENCE =
      new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.empty());

  @Test
  void nothingIsFollowedOrMadePrimaryWhileFenced() {
    whileFenced(view -> {
      var decision = HaPolicy.decide(view);
      var follows =
          decision instanceof Decision.Follow
              || decision instanceof Decision.Clone
              || decision instanceof Decision.Rewind
              || (decision instanceof Decision.StartStandby(var upstream, _)
                  && upstream.isPresent());
      return !follows && !becomesPrimary(decision);
    });
  }

  @Test
  void aPrimaryThatIsToBeFencedIsStoppedAtOnce() {
    whileFenced(view ->
        !isPrimary(view.instance())
            || view.busy().isPresent()
            || view.goal() instanceof Goal.Down
            || isForeign(view)
            || (HaPolicy.decide(view) instanceof Decision.Stop stop && stop.immediate()));
  }

  @Test
  void aServerThatMayReceiveWalIsNotReportedAsFenced() {
    everyFenceState((instance, state, busy) -> {
      var kept = WalFenceRules.isFenced(instance, state, busy);
      var runs =
          isPrimary(instance)
              || instance instanceof Instance.Standby
              || instance instanceof Instance.Starting
              || instance instanceof Instance.Unresponsive
              || instance instanceof Instance.Unobserved
              || (instance instanceof Instance.Unusable(_, var mayRun) && mayRun);
      assertThat(kept && runs && state == FenceState.OPEN).as("%s %s", instance, busy).isFalse();
      assertThat(kept && isPrimary(instance) && busy.isEmpty()).as("%s", instance).isFalse();
    });
  }

  @Test
  void anOperationThatEndsInStreamingIsFencedOnlyIfTheFenceWasClosed() {
    for (var operation :
        EnumSet.of(Operation.START_STANDBY, Operation.CLONE, Operation.REWIND, Operation.FOLLOW)) {
      assertThat(
              WalFenceRules.isFenced(
                  new Instance.Empty(true), FenceState.OPEN, Optional.of(operation)))
          .as("%s", operation)
          .isFalse();
    }
    for (var operation : EnumSet.of(Operation.CLONE, Operation.REWIND)) {
      assertThat(
              WalFenceRules.isFenced(
                  new Instance.Empty(true), FenceState.CLOSED, Optional.of(operation)))
          .as("%s", operation)
          .isTrue();
    }
  }

  @Test
  void anOperationThatCreatesAPrimaryIsStoppedByAFence() {
    for (var operation : EnumSet.of(Operation.PROMOTE, Operation.START_PRIMARY, Operation.INITDB)) {
      var view = fenced(new Instance.Promoting(TIMELINE), mine(Optional.of(OURS)));
      view.busy = Optional.of(operation);
      assertThat(HaPolicy.decide(view.build()))
          .isEqualTo(new Decision.Stop(true, "an election started during " + operation.noun()));
    }
  }

  @Test
  void aStandbyIsFencedMeasuredAndThenLeftAlone() {
    var standby = standby(OURS, THERE, Optional.of(OTHER), Duration.ZERO);
    var view = fenced(standby, new LeaseView.Theirs(OTHER, record(Optional.of(OURS))));
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
    view.fenceState = FenceState.CLOSED;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
    view.fenceState = FenceState.MEASURED;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aCandidateThatLacksWalFetchesItOnlyOnceItIsFenced() {
    var standby = standby(OURS, THERE, Optional.empty(), Duration.ZERO);
    var view = fenced(standby, new LeaseView.Vacant(Optional.of(record(Optional.of(OURS)))));
    var fetch = new ElectionOrders.Fetch(OTHER, new Position(TIMELINE, new Lsn(9)));
    view.orders = new ElectionOrders(Optional.of(BALLOT), Optional.of(fetch), Optional.empty());
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
    view.fenceState = FenceState.MEASURED;
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.Fetch(fetch, "b has more WAL"));
  }

  @Test
  void aStoppedServerIsStartedWithoutASource() {
    for (var shutdown : Instance.Shutdown.values()) {
      var stopped = new Instance.Stopped(OURS, TIMELINE, shutdown);
      var view = fenced(stopped, new LeaseView.Theirs(OTHER, record(Optional.of(OURS))));
      assertThat(HaPolicy.decide(view.build()))
          .isEqualTo(
              new Decision.StartStandby(
                  Optional.empty(),
                  "b is a candidate in the election for term 6, and the local WAL position is"
                      + " needed"));
    }
  }

  @Test
  void aDataDirectoryIsAssignedAnIncarnation() {
    var standby = standby(OURS, THERE, Optional.of(OTHER), Duration.ZERO);
    var view = view(standby, new LeaseView.Theirs(OTHER, record(Optional.of(OURS))), HELD);
    view.orders = new ElectionOrders(Optional.empty(), Optional.empty(), Optional.of(42L));
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.AssignDataId(42, "the data is new, replaced or rewound"));
    view.busy = Optional.of(Operation.CLONE);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aFencedStandbyIsAssignedAnIncarnationSoThatItCanBeACandidate() {
    var standby = standby(OURS, THERE, Optional.empty(), Duration.ZERO);
    var view = view(standby, new LeaseView.Vacant(Optional.of(record(Optional.of(OURS)))), HELD);
    view.orders = new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.of(42L));
    view.fenceState = HaView.FenceState.OPEN;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
    view.fenceState = HaView.FenceState.MEASURED;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.AssignDataId.class);
  }

  @Test
  void noLeaderIsFollowedBeforeTheElectionKnowsTheIncarnation() {
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        var view = view(instance, lease, HELD);
        view.numbered = false;
        var decision = HaPolicy.decide(view.build());
        var follows =
            decision instanceof Decision.Follow
                || (decision instanceof Decision.StartStandby(var upstream, _)
                    && upstream.isPresent());
        assertThat(follows).as("%s %s", instance, lease).isFalse();
      }
    }
  }

  private static ViewBuilder fenced(Instance instance, LeaseView lease) {
    var view = view(instance, lease, HELD);
    view.orders = FENCE;
    return view;
  }

  private static void whileFenced(Predicate<HaView> rule) {
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        for (var guardianDeadline : List.of(new GuardianDeadline.None(), HELD)) {
          for (var state : FenceState.values()) {
            var view = view(instance, lease, guardianDeadline);
            view.orders = FENCE;
            view.fenceState = state;
            everyMood(view, rule);
          }
        }
      }
    }
  }

  private interface Each {
    void check(Instance instance, FenceState state, Optional<Operation> busy);
  }

  private static void everyFenceState(Each each) {
    for (var instance : INSTANCES) {
      for (var state : FenceState.values()) {
        each.check(instance, state, Optional.empty());
        for (var operation : Operation.values()) {
          each.check(instance, state, Optional.of(operation));
        }
      }
    }
  }
}
