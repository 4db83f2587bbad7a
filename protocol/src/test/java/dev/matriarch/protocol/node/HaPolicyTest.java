package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Examples of the policy's most important decisions. */
class HaPolicyTest extends HaPolicySpace {
  @Test
  void aPrimaryOnAnotherTimelineThanTheRecordsDoesNotServe() {
    for (var timeline : List.of(TIMELINE - 1, TIMELINE + 1)) {
      var primary = new Instance.Primary(OURS, new Position(timeline, new Lsn(7)));
      assertThat(decide(primary, mine(Optional.of(OURS)))).isInstanceOf(Decision.Stop.class);
    }
  }

  @Test
  void aSwitchoverStopsThePrimaryAndThenNamesTheSuccessor() {
    var lease = mine(Optional.of(OURS));
    var primary = new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(7)));
    assertThat(HaPolicy.decide(view(primary, lease, HELD).handingOverTo(OTHER).build()))
        .isEqualTo(new Decision.Stop(false, "switchover to " + OTHER));
    var stopped = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN);
    assertThat(HaPolicy.decide(view(stopped, lease, HELD).handingOverTo(OTHER).build()))
        .isEqualTo(new Decision.ReleaseLease(Optional.of(OTHER), "switchover to " + OTHER));
  }

  /** The last acknowledged commits may exist only on this server's disk. */
  @Test
  void theLeaseIsReleasedOnceAllWalIsWrittenEvenIfTheServerHasNotExited() {
    for (var how : Shutdown.values()) {
      var stopped = new Instance.Stopped(OURS, TIMELINE, how);
      var view = view(stopped, mine(Optional.of(OURS)), HELD).handingOverTo(OTHER);
      view.busy = Optional.of(Operation.STOP);
      assertThat(HaPolicy.decide(view.build()))
          .isInstanceOf(
              how == Shutdown.PRIMARY_CLEAN ? Decision.ReleaseLease.class : Decision.Stay.class);
    }
  }

  @Test
  void aPrimaryThatCrashedDuringASwitchoverStartsAgain() {
    var crashed = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
    assertThat(
            HaPolicy.decide(
                view(crashed, mine(Optional.of(OURS)), HELD).handingOverTo(OTHER).build()))
        .isInstanceOf(Decision.StartPrimary.class);
  }

  @Test
  void onlyTheLeaderPerformsASwitchover() {
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        if (!(lease instanceof LeaseView.Mine)) {
          assertThat(HaPolicy.decide(view(instance, lease, HELD).handingOverTo(OTHER).build()))
              .as("%s %s", instance, lease)
              .isEqualTo(HaPolicy.decide(view(instance, lease, HELD).build()));
        }
      }
    }
  }

  @Test
  void anAgentThatStopsStartsNothing() {
    for (var instance : INSTANCES) {
      for (var lease : LEASES) {
        var decision = HaPolicy.decide(view(instance, lease, HELD).stopping().build());
        assertThat(decision)
            .as("%s %s", instance, lease)
            .isInstanceOfAny(Decision.Stop.class, Decision.ReleaseLease.class, Decision.Stay.class);
      }
    }
  }

  @Test
  void nothingIsBegunBeforeTheVotersStateIsKnown() {
    for (var instance : INSTANCES) {
      for (var guardianDeadline : FENCES) {
        assertThat(
                HaPolicy.decide(view(instance, new LeaseView.Loading(), guardianDeadline).build()))
            .as("%s %s", instance, guardianDeadline)
            .isInstanceOf(Decision.Stay.class);
      }
    }
  }

  @Test
  void aNodeThatCannotVoteStartsNothingAndKeepsNoPrimary() {
    for (var known :
        List.of(Optional.<ClusterRecord>empty(), Optional.of(record(Optional.of(OURS))))) {
      for (var instance : INSTANCES) {
        var view = view(instance, new LeaseView.Mute(known), new GuardianDeadline.None()).build();
        assertThat(HaPolicy.decide(view))
            .as("%s", instance)
            .isInstanceOf(
                isPrimary(instance) && !isForeign(view)
                    ? Decision.Stop.class
                    : Decision.Stay.class);
      }
    }
  }

  @Test
  void anUnattendedPromotionIsStopped() {
    for (var lease : LEASES) {
      var decision =
          HaPolicy.decide(
              view(new Instance.Promoting(TIMELINE), lease, new GuardianDeadline.Open()).build());
      var undecided =
          lease instanceof LeaseView.Loading
              || lease.equals(new LeaseView.Vacant(Optional.empty()));
      assertThat(decision)
          .as("%s", lease)
          .isInstanceOf(undecided ? Decision.Stay.class : Decision.Stop.class);
    }
  }

  @Test
  void aRunningPrimaryOfAnotherClusterIsLeftAloneEvenWhenTheAgentStops() {
    var primary = new Instance.Primary(FOREIGN, new Position(TIMELINE, new Lsn(7)));
    for (var lease : LEASES) {
      if (lease.known().filter(primary::isForeignTo).isPresent()) {
        var view = view(primary, lease, new GuardianDeadline.None()).stopping();
        assertThat(HaPolicy.decide(view.build()))
            .as("%s", lease)
            .isInstanceOf(
                lease instanceof LeaseView.Mine
                    ? Decision.ReleaseLease.class
                    : Decision.Stay.class);
      }
    }
  }

  @Test
  void anUnmanagedPrimaryWaitsForTheBootstrapOfTheCluster() {
    var primary = new Instance.Primary(FOREIGN, new Position(TIMELINE, new Lsn(7)));
    var unfounded = new LeaseView.Theirs(OTHER, record(Optional.empty()));
    assertThat(HaPolicy.decide(view(primary, unfounded, new GuardianDeadline.None()).build()))
        .isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(view(primary, unfounded, HELD).build()))
        .as("an agent has managed it")
        .isInstanceOf(Decision.Stop.class);
  }

  @Test
  void dataWithoutARecordIsStartedOnceAMajorityKnowsOfNoCluster() {
    var stopped = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN);
    for (var known :
        List.of(Optional.<ClusterRecord>empty(), Optional.of(record(Optional.empty())))) {
      var view = view(stopped, new LeaseView.Vacant(known), new GuardianDeadline.None());
      assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
      view.unfounded = true;
      assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.StartStandby.class);
    }
  }

  @Test
  void aFormerPrimaryThatCannotBeRecoveredIsReinitialized() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var crashed = new Instance.Stopped(OURS, TIMELINE - 1, Shutdown.PRIMARY_UNCLEAN);
    var view = view(crashed, theirs, PAST);
    view.rejoin = Optional.of(Rejoin.CLONE);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Clone.class);
    view.leaderReady = false;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aStandbyWhoseReplayNeedsLargerLimitsIsRestarted() {
    for (var lease : LEASES) {
      for (var instance : INSTANCES) {
        var view = view(instance, lease, HELD);
        var otherwise = HaPolicy.decide(view.build());
        view.tooSmall = true;
        var decision = HaPolicy.decide(view.build());
        if (!decision.equals(otherwise)) {
          assertThat(decision).as("%s %s", instance, lease).isEqualTo(RESTART);
          assertThat(instance).isInstanceOf(Instance.Standby.class);
        }
      }
    }
    var standby =
        standby(OURS, new Position(TIMELINE - 1, new Lsn(7)), Optional.of(OTHER), Duration.ZERO);
    for (var lease :
        List.of(
            mine(Optional.of(OURS)),
            new LeaseView.Theirs(OTHER, record(Optional.of(OURS))),
            new LeaseView.Vacant(Optional.of(record(Optional.of(OURS)))))) {
      var view = view(standby, lease, HELD);
      view.tooSmall = true;
      assertThat(HaPolicy.decide(view.build())).isEqualTo(RESTART);
    }
  }

  @Test
  void aPrimaryToBeAdoptedKeepsRunningDuringItsElection() {
    var electing = new LeaseView.Vacant(Optional.of(record(Optional.empty())));
    var primary = new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(7)));
    assertThat(HaPolicy.decide(view(primary, electing, new GuardianDeadline.None()).build()))
        .isInstanceOf(Decision.Stay.class);
    assertThat(HaPolicy.decide(view(primary, electing, PAST).build()))
        .as("one that had a lease of this cluster")
        .isInstanceOf(Decision.Stop.class);
  }

  @Test
  void aLeaderIsNotFollowedBeforeTheSystemIdentifierIsRecorded() {
    var unnamed = new LeaseView.Theirs(OTHER, record(Optional.empty()));
    for (var instance : INSTANCES) {
      if (!isPrimary(instance)) {
        assertThat(decide(instance, unnamed)).as("%s", instance).isInstanceOf(Decision.Stay.class);
      }
    }
  }

  @Test
  void crashedLeaderRestartsInPlace() {
    var down = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
    assertThat(decide(down, mine(Optional.of(OURS))))
        .isEqualTo(
            new Decision.StartPrimary(
                TIMELINE, "this member is the leader, and PostgreSQL is not running"));
  }

  @Test
  void leaderThatCrashesAgainAndAgainGivesUp() {
    var down = new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
    var view = view(down, mine(Optional.of(OURS)), HELD);
    view.crashes = HaView.CRASHES_MAX;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.ReleaseLease.class);
  }

  @Test
  void anIneligibleLeaderReleasesTheLeaseAndLeavesARunningPrimaryToTheGuardian() {
    var lease = mine(Optional.of(OURS));
    var here = new Position(TIMELINE - 1, new Lsn(7));
    for (var idle :
        List.of(
            standby(OURS, here, Optional.empty(), Duration.ZERO),
            new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN))) {
      assertThat(HaPolicy.decide(view(idle, lease, HELD).obstructedBy("no watchdog").build()))
          .isEqualTo(new Decision.ReleaseLease(Optional.empty(), "no watchdog"));
    }
    var primary = new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(7)));
    assertThat(HaPolicy.decide(view(primary, lease, HELD).obstructedBy("no watchdog").build()))
        .isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aStandbyThatNoLongerAcceptsConnectionsIsRestartedAfterAWhile() {
    var lease = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var here = new Position(TIMELINE, new Lsn(7));
    for (var instance :
        List.of(
            standby(OURS, here, Optional.of(OTHER), Duration.ZERO),
            new Instance.Starting(Optional.of(OURS), false))) {
      assertThat(HaPolicy.decide(view(instance, lease, HELD).endingFor(PATIENCE).build()))
          .isInstanceOf(Decision.Stop.class);
      assertThat(
              HaPolicy.decide(
                  view(instance, lease, HELD).endingFor(PATIENCE.minusMillis(1)).build()))
          .isInstanceOf(Decision.Stay.class);
    }
    var primary = new Instance.Primary(OURS, here);
    assertThat(
            HaPolicy.decide(
                view(primary, mine(Optional.of(OURS)), HELD).endingFor(PATIENCE).build()))
        .as("a leader's end is judged by what its clients find")
        .isInstanceOf(Decision.Stay.class);
  }

  @Test
  void standbyThatCannotBePromotedGivesUp() {
    var standby =
        standby(OURS, new Position(TIMELINE - 1, new Lsn(7)), Optional.empty(), Duration.ZERO);
    var view = view(standby, mine(Optional.of(OURS)), HELD);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Promote.class);
    view.crashes = HaView.CRASHES_MAX;
    view.predecessor = Optional.of(OTHER);
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.ReleaseLease(Optional.of(OTHER), "it could not be promoted"));
  }

  @Test
  void aFormerPrimaryIsRecoveredThenComparedThenRewoundThenStarted() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var crashed = new Instance.Stopped(OURS, TIMELINE - 1, Shutdown.PRIMARY_UNCLEAN);
    assertThat(decide(crashed, theirs)).isInstanceOf(Decision.RecoverCrash.class);
    var clean = new Instance.Stopped(OURS, TIMELINE - 1, Shutdown.PRIMARY_CLEAN);
    assertThat(decide(clean, theirs)).isInstanceOf(Decision.CompareWal.class);
    var judged = view(clean, theirs, new GuardianDeadline.None());
    judged.rejoin = Optional.of(Rejoin.REWIND);
    assertThat(HaPolicy.decide(judged.build())).isInstanceOf(Decision.Rewind.class);
    var rewound = new Instance.Stopped(OURS, TIMELINE, Shutdown.STANDBY);
    assertThat(decide(rewound, theirs))
        .isEqualTo(new Decision.StartStandby(Optional.of(OTHER), "b is the leader"));
  }

  /** The WAL receiver keeps reconnecting, so every observation may show it as streaming. */
  @Test
  void standbyThatIsKnownToDivergeIsStoppedAtOnce() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var tries = view(receiving(TIMELINE - 1), theirs, new GuardianDeadline.None());
    tries.leaderReady = true;
    assertThat(HaPolicy.decide(tries.build())).isInstanceOf(Decision.Stay.class);
    tries.rejoin = Optional.of(Rejoin.FOLLOW);
    assertThat(HaPolicy.decide(tries.build())).isInstanceOf(Decision.Stay.class);
    tries.rejoin = Optional.of(Rejoin.REWIND);
    assertThat(HaPolicy.decide(tries.build())).isInstanceOf(Decision.Stop.class);
    tries.leaderReady = false;
    assertThat(HaPolicy.decide(tries.build())).isInstanceOf(Decision.Stay.class);
    var streams = view(receiving(TIMELINE), theirs, new GuardianDeadline.None());
    streams.leaderReady = true;
    streams.rejoin = Optional.of(Rejoin.REWIND);
    assertThat(HaPolicy.decide(streams.build())).isInstanceOf(Decision.Stay.class);
  }

  private static Instance.Standby receiving(int timeline) {
    return new Instance.Standby(
        OURS,
        new Position(TIMELINE - 1, new Lsn(7)),
        true,
        Optional.of(OTHER),
        Optional.of(new WalSource(OTHER, timeline)),
        Duration.ZERO);
  }

  @Test
  void aFailedOperationIsRetriedAfterADelayButAStopAtOnce() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var view = view(new Instance.Empty(false), theirs, new GuardianDeadline.None());
    view.resting = EnumSet.allOf(Operation.class);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
    var primary = new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(7)));
    var stopping = view(primary, theirs, PAST);
    stopping.resting = EnumSet.allOf(Operation.class);
    assertThat(HaPolicy.decide(stopping.build())).isInstanceOf(Decision.Stop.class);
  }
}
