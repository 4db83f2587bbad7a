package dev.matriarch.protocol.node.writepath;

import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.LEADS_AT_LEAST;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.LONG;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.THIRD;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.TIMEOUT;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.failing;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.HaPolicySpace;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WritePathRulesTest extends HaPolicySpace {
  private static final Position HERE = new Position(TIMELINE, new Lsn(1000));
  private static final WritePathVerdict LEAVE =
      new WritePathVerdict.StepDown(OTHER, "no commit", false);
  private static final WritePathVerdict LEAVE_AT_ONCE =
      new WritePathVerdict.StepDown(OTHER, "no commit", true);
  private static final WritePathVerdict RESTART =
      new WritePathVerdict.Restart("no connection was accepted");
  private static final WritePathVerdict ENDURE = new WritePathVerdict.RemainLeader("no commit");

  @Test
  void aWritePathThatFailsForLessThanTheTimeoutIsLeftAlone() {
    for (var fault : Fault.values()) {
      assertThat(failing(fault, TIMEOUT.minusMillis(1)).judge())
          .isEqualTo(new WritePathVerdict.Fine());
    }
  }

  @Test
  void aHungOrBrokenWritePathFailsOverToAnEligibleStandby() {
    for (var fault : List.of(Fault.SILENT, Fault.BROKEN)) {
      assertThat(failing(fault, TIMEOUT).judge())
          .isEqualTo(
              new WritePathVerdict.StepDown(
                  OTHER, "no commit has succeeded for 10 s: it hangs", false));
    }
  }

  @Test
  void aServerWithAHungDiskIsStoppedImmediately() {
    assertThat(failing(Fault.HANGING, TIMEOUT).judge())
        .isEqualTo(
            new WritePathVerdict.StepDown(
                OTHER, "no commit has succeeded for 10 s: it hangs", true));
  }

  @Test
  void aSmartShutdownIsToleratedOnlyUntilTheTimeout() {
    assertThat(failing(Fault.ENDING, TIMEOUT).judge())
        .isEqualTo(
            new WritePathVerdict.StepDown(
                OTHER, "no connection was accepted for 10 s: it hangs", false));
    assertThat(ending().alone().judge())
        .isInstanceOfSatisfying(
            WritePathVerdict.Restart.class,
            it -> assertThat(it.because()).contains("so PostgreSQL is restarted"));
  }

  @Test
  void aServerThatAnOperatorStopsInAPauseIsLeftAlone() {
    for (var successor : List.of(Optional.<NodeId>empty(), Optional.of(OTHER))) {
      var view = ending();
      view.paused = true;
      view.successor = successor;
      assertThat(view.judge()).isInstanceOf(WritePathVerdict.RemainLeader.class);
    }
  }

  @Test
  void theLeaderStaysIfNoStandbyCanTakeOver() {
    assertThat(failing(Fault.SILENT, LONG).alone().judge())
        .isInstanceOfSatisfying(
            WritePathVerdict.RemainLeader.class,
            it -> assertThat(it.because()).contains("no failover candidate"));
  }

  @Test
  void aTimeoutOfZeroDisablesTheFailover() {
    for (var fault : Fault.values()) {
      for (var crashes : List.of(0, 5)) {
        var view = failing(fault, LONG).full(OnDiskFull.HAND_OVER, Optional.of(OTHER));
        view.timeout = Duration.ZERO;
        view.crashes = crashes;
        assertThat(view.judge()).isEqualTo(new WritePathVerdict.Fine());
      }
    }
  }

  @Test
  void anUnknownOrHealthyWritePathCausesNoFailover() {
    for (var path : List.of(new WritePath.Unknown(), new WritePath.Healthy())) {
      var view = new LeaderViewBuilder();
      view.path = path;
      assertThat(view.judge()).isEqualTo(new WritePathVerdict.Fine());
    }
  }

  @Test
  void aFullDiskFailsOverOnlyToAStandbyWithFreeSpace() {
    assertThat(full(OnDiskFull.HAND_OVER, LONG, Optional.of(THIRD)))
        .isEqualTo(
            new WritePathVerdict.StepDown(
                THIRD, "no commit has succeeded for 10 s: it hangs", false));
    assertThat(full(OnDiskFull.HAND_OVER, LONG, Optional.empty()))
        .isInstanceOf(WritePathVerdict.RemainLeader.class);
  }

  @Test
  void anyFailureOnAFullDiskIsAttributedToTheDisk() {
    assertThat(full(Fault.BROKEN, OnDiskFull.HAND_OVER, LONG, Optional.of(THIRD)))
        .isEqualTo(
            new WritePathVerdict.StepDown(
                THIRD,
                "no commit has succeeded for 10 s: it hangs, and the disk of its WAL is full",
                false));
    for (var successorWithSpace : List.of(Optional.<NodeId>empty(), Optional.of(THIRD))) {
      assertThat(full(Fault.BROKEN, OnDiskFull.STAY, LONG, successorWithSpace))
          .isInstanceOf(WritePathVerdict.RemainLeader.class);
      assertThat(full(Fault.BROKEN, OnDiskFull.HAND_OVER, Duration.ZERO, successorWithSpace))
          .isInstanceOf(WritePathVerdict.RemainLeader.class);
    }
  }

  @Test
  void crashesOnAFullDiskAloneDoNotReachTheCrashLimit() {
    var crashes = 0;
    for (var crash = 0; crash < 10; crash++) {
      crashes = WritePathRules.crashesAfter(crashes, true);
    }
    assertThat(crashes).isLessThan(HaView.CRASHES_MAX);
    assertThat(WritePathRules.crashesAfter(crashes, false)).isEqualTo(HaView.CRASHES_MAX);
  }

  @Test
  void aFailedStartOrPromotionCountsAsACrash() {
    for (var leads : List.of(true, false)) {
      assertThat(WritePathRules.isCrash(Operation.START_PRIMARY, leads, false)).isTrue();
      assertThat(WritePathRules.isCrash(Operation.PROMOTE, leads, true)).isTrue();
      assertThat(WritePathRules.isCrash(Operation.START_STANDBY, leads, true)).isFalse();
      assertThat(WritePathRules.isCrash(Operation.START_STANDBY, leads, false)).isEqualTo(leads);
      assertThat(WritePathRules.isCrash(Operation.REWIND, leads, false)).isFalse();
    }
  }

  @Test
  void aNewLeaderWhoseDiskIsFullDoesNotFailOverAgain() {
    var young = LEADS_AT_LEAST.minusMillis(1);
    assertThat(full(OnDiskFull.HAND_OVER, young, Optional.of(THIRD)))
        .isInstanceOfSatisfying(
            WritePathVerdict.RemainLeader.class,
            it -> assertThat(it.because()).contains("has been the leader for less than 90 s"));
    assertThat(full(OnDiskFull.HAND_OVER, LEADS_AT_LEAST, Optional.of(THIRD)))
        .isInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void onDiskFullStayKeepsTheLeader() {
    assertThat(full(OnDiskFull.STAY, LONG, Optional.of(THIRD)))
        .isInstanceOfSatisfying(
            WritePathVerdict.RemainLeader.class,
            it -> assertThat(it.because()).contains("on_disk_full"));
  }

  @Test
  void aServerThatCrashesOnAFullDiskIsJudgedFromItsSecondCrashOn() {
    assertThat(crashed(1, true)).isEqualTo(new WritePathVerdict.Fine());
    assertThat(crashed(2, true))
        .isEqualTo(
            new WritePathVerdict.StepDown(
                THIRD, "PostgreSQL crashes, and the disk of its WAL is full", false));
    assertThat(crashed(2, false)).isEqualTo(new WritePathVerdict.Fine());
  }

  @Test
  void aServerThatHasJustEndedIsLeftAsItIsUntilTheRoomIsKnown() {
    var view = LeaderViewBuilder.down(Duration.ZERO);
    view.startTimeout = Duration.ZERO;
    view.room = WalDiskState.UNKNOWN;
    assertThat(view.judge()).isInstanceOf(WritePathVerdict.AwaitDiskCheck.class);
    var crashed = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
    var decided =
        HaPolicy.decide(view(crashed, mine(Optional.of(OURS)), HELD).writing(view.judge()).build());
    assertThat(decided).isInstanceOf(Decision.Stay.class);
    view.timeout = Duration.ZERO;
    assertThat(view.judge()).as("nobody looks").isInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void aFailingPrimaryIsStoppedBeforeTheLeaseIsReleased() {
    var lease = mine(Optional.of(OURS));
    for (var sick :
        List.of(
            new Instance.Primary(OURS, HERE),
            new Instance.Starting(Optional.of(OURS), true),
            new Instance.Unresponsive(Optional.of(OURS), true, Duration.ZERO))) {
      assertThat(HaPolicy.decide(view(sick, lease, HELD).writing(LEAVE).build()))
          .isEqualTo(new Decision.Stop(false, "no commit; stepping down in favor of b"));
      assertThat(HaPolicy.decide(view(sick, lease, HELD).writing(LEAVE_AT_ONCE).build()))
          .isEqualTo(new Decision.Stop(true, "no commit; stepping down in favor of b"));
    }
    assertThat(
            HaPolicy.decide(
                view(new Instance.Killed(), lease, HELD).writing(LEAVE_AT_ONCE).build()))
        .isEqualTo(new Decision.ReleaseLease(Optional.of(OTHER), "no commit"));
    for (var history : List.of(Shutdown.PRIMARY_CLEAN, Shutdown.PRIMARY_UNCLEAN)) {
      var stopped = new Instance.Stopped(OURS, TIMELINE, history);
      assertThat(HaPolicy.decide(view(stopped, lease, HELD).writing(LEAVE).build()))
          .isEqualTo(new Decision.ReleaseLease(Optional.of(OTHER), "no commit"));
    }
  }

  @Test
  void aStartThatTakesTooLongIsAborted() {
    var starting =
        view(new Instance.Starting(Optional.of(OURS), true), mine(Optional.of(OURS)), HELD);
    starting.busy = Optional.of(Operation.START_PRIMARY);
    assertThat(HaPolicy.decide(starting.build())).isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(starting.writing(LEAVE_AT_ONCE).build()))
        .isEqualTo(new Decision.Stop(true, "no commit; stepping down in favor of b"));
  }

  @Test
  void aLeaderThatStaysSaysWhyAndRestartsInPlaceAsLongAsThatMayHelp() {
    var lease = mine(Optional.of(OURS));
    var primary = view(new Instance.Primary(OURS, HERE), lease, HELD).writing(ENDURE);
    assertThat(HaPolicy.decide(primary.build())).isEqualTo(new Decision.Stay("no commit"));
    var crashed = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
    var again = view(crashed, lease, HELD).writing(ENDURE);
    again.crashes = HaView.CRASHES_MAX - 1; // a full disk has the usual limit on crashes
    assertThat(HaPolicy.decide(again.build()))
        .isEqualTo(new Decision.StartPrimary(TIMELINE, "no commit"));
    again.crashes = HaView.CRASHES_MAX;
    assertThat(HaPolicy.decide(again.build())).isInstanceOf(Decision.ReleaseLease.class);
  }

  @Test
  void aRestartInPlaceStopsTheServerCleanly() {
    var lease = mine(Optional.of(OURS));
    for (var ending :
        List.of(new Instance.Primary(OURS, HERE), new Instance.Starting(Optional.of(OURS), true))) {
      assertThat(HaPolicy.decide(view(ending, lease, HELD).writing(RESTART).build()))
          .isEqualTo(new Decision.Stop(false, "no connection was accepted"));
    }
    var stopped = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN);
    assertThat(HaPolicy.decide(view(stopped, lease, HELD).writing(RESTART).build()))
        .isInstanceOf(Decision.StartPrimary.class);
  }

  @Test
  void anOperatorsSuccessorGoesFirst() {
    var view =
        view(new Instance.Primary(OURS, HERE), mine(Optional.of(OURS)), HELD)
            .handingOverTo(THIRD)
            .writing(LEAVE);
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.Stop(false, "switchover to c"));
  }

  @Test
  void aLeaderWhoseServerCannotBeStoppedResignsAtOnce() {
    var lease = mine(Optional.of(OURS));
    var hung = new Instance.Unresponsive(Optional.of(OURS), true, Duration.ZERO);
    assertThat(
            HaPolicy.decide(view(hung, lease, HELD).writing(LEAVE).resting(Operation.STOP).build()))
        .isInstanceOf(Decision.Resign.class);
    assertThat(
            HaPolicy.decide(
                view(new Instance.Unobserved(), lease, HELD).resting(Operation.STOP).build()))
        .as("a look at it would take seconds")
        .isInstanceOf(Decision.Resign.class);
    var unresponsive = new Instance.Unresponsive(Optional.of(OURS), true, PATIENCE);
    assertThat(HaPolicy.decide(view(unresponsive, lease, HELD).resting(Operation.STOP).build()))
        .isInstanceOf(Decision.Resign.class);
  }

  @Test
  void aNodeThatDoesNotLeadIgnoresTheVerdict() {
    for (var lease : LEASES) {
      for (var instance : INSTANCES) {
        for (var verdict : List.of(LEAVE, LEAVE_AT_ONCE, RESTART, ENDURE)) {
          if (!mayDiffer(instance, lease)) {
            assertThat(HaPolicy.decide(view(instance, lease, HELD).writing(verdict).build()))
                .as("%s %s", instance, lease)
                .isEqualTo(HaPolicy.decide(view(instance, lease, HELD).build()));
          }
        }
      }
    }
  }

  private static boolean mayDiffer(Instance instance, LeaseView it) {
    return it instanceof LeaseView.Mine
        && switch (instance) {
          case Instance.Primary _,
              Instance.Stopped _,
              Instance.Killed _,
              Instance.Starting _,
              Instance.Unresponsive _ ->
              true;
          case Instance.Unobserved _,
              Instance.Absent _,
              Instance.Empty _,
              Instance.Unusable _,
              Instance.Promoting _,
              Instance.Standby _ ->
              false;
        };
  }

  @Test
  void theRulesOfThePolicyHoldWhateverTheVerdict() {
    for (var verdict : List.of(LEAVE, LEAVE_AT_ONCE, RESTART, ENDURE)) {
      for (var lease : LEASES) {
        for (var instance : INSTANCES) {
          var view = view(instance, lease, HELD).writing(verdict);
          everyMood(
              view,
              it -> {
                var decision = HaPolicy.decide(it);
                var held = lease instanceof LeaseView.Mine;
                var gives = decision instanceof Decision.ReleaseLease;
                return (held || !becomesPrimary(decision))
                    && (!gives || (held && (!isPrimary(instance) || isForeign(it))))
                    && (!isForeign(it) || !touchesData(decision) || it.busy().isPresent());
              });
        }
      }
    }
  }

  private static LeaderViewBuilder ending() {
    return failing(Fault.ENDING, TIMEOUT);
  }

  private static WritePathVerdict full(
      OnDiskFull policy, Duration ledFor, Optional<NodeId> successorWithSpace) {
    return full(Fault.FULL, policy, ledFor, successorWithSpace);
  }

  private static WritePathVerdict full(
      Fault fault, OnDiskFull policy, Duration ledFor, Optional<NodeId> successorWithSpace) {
    var view = failing(fault, TIMEOUT).full(policy, successorWithSpace);
    view.ledFor = ledFor;
    return view.judge();
  }

  private static WritePathVerdict crashed(int crashes, boolean full) {
    var view = new LeaderViewBuilder();
    view.crashes = crashes;
    view.room = full ? WalDiskState.FULL : WalDiskState.AVAILABLE;
    view.roomy = Optional.of(THIRD);
    return view.judge();
  }
}
