package dev.matriarch.protocol.lifecycle;

import static dev.matriarch.protocol.lifecycle.Samples.DOWN;
import static dev.matriarch.protocol.lifecycle.Samples.ID;
import static dev.matriarch.protocol.lifecycle.Samples.TIMELINE;
import static dev.matriarch.protocol.lifecycle.Samples.primary;
import static dev.matriarch.protocol.lifecycle.Samples.record;
import static dev.matriarch.protocol.lifecycle.Samples.standby;
import static dev.matriarch.protocol.lifecycle.Samples.streaming;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Against;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the node knows after each input, and what it reports to the election. */
class NodeMachineTest {
  private static final NodeId ME = DrivenNode.A;
  private static final NodeId OTHER = DrivenNode.B;
  private static final Duration SECOND = Duration.ofSeconds(1);

  private DrivenNode node = DrivenNode.undecided();

  @Test
  void aMemberThatReportedNoPostgresStaysAWitnessWhileItIsUnreachable() {
    assertThat(node.state.members().witnesses().contains(OTHER)).isFalse();
    node.members(Statuses.of(OTHER));
    node.members();
    assertThat(node.state.members().witnesses().contains(OTHER)).isTrue();
    var server = new Endpoint("10.0.0.2", 5432);
    node.members(Statuses.primary(OTHER, server, TIMELINE));
    assertThat(node.state.members().witnesses().contains(OTHER)).isFalse();
  }

  @Test
  void consecutiveCrashesAreCountedAlsoAfterALongUptime() {
    node.see(primary());
    node.now = node.now.plus(Duration.ofHours(5));
    node.see(primary());
    for (var crash = 1; crash <= HaView.CRASHES_MAX; crash++) {
      node.see(DOWN);
      node.see(DOWN);
      assertThat(crashes()).isEqualTo(crash);
      node.begin(new Decision.StartPrimary(TIMELINE, "test"));
      node.end();
      node.see(primary());
      node.now = node.now.plus(SECOND);
    }
    assertThat(node.state.eligibility().isBackingOff(node.now)).as("others go first").isTrue();
  }

  @Test
  void aMinuteWithoutACrashResetsTheCrashCount() {
    node.see(primary());
    node.see(DOWN);
    node.begin(new Decision.StartPrimary(TIMELINE, "test"));
    node.end();
    node.see(primary());
    node.now = node.now.plus(SECOND.multipliedBy(61));
    node.see(primary());
    assertThat(crashes()).isZero();
  }

  @Test
  void aCrashThatIsReportedSeveralTimesIsCountedOnce() {
    node.see(primary());
    node.take(new NodeInput.PostmasterExited(node.now, false));
    node.see(DOWN);
    node.take(new NodeInput.PostmasterExited(node.now, false));
    assertThat(crashes()).isOne();
  }

  @Test
  void theExitOfAStandbyIsNotCountedAsACrash() {
    node.see(primary());
    node.see(standby());
    node.see(DOWN);
    assertThat(crashes()).isZero();
  }

  @Test
  void aNodeReportsAsPrimaryThroughoutItsPromotion() {
    node.leads(record(TIMELINE));
    node.see(standby());
    assertThat(node.report().primaryOn()).isEmpty();
    node.begin(new Decision.Promote(TIMELINE, TIMELINE, "test"));
    assertThat(node.report().primaryOn()).contains(TIMELINE);
    node.see(standby());
    assertThat(node.report().primaryOn()).contains(TIMELINE);
    node.end();
    assertThat(node.instance()).isInstanceOf(Instance.Unobserved.class);
    assertThat(node.report().primaryOn()).contains(TIMELINE);
    node.see(primary());
    assertThat(node.report().primaryOn()).contains(TIMELINE);
  }

  @Test
  void aNodeReportsAsPrimaryUntilItsFailedPromotionIsObserved() {
    for (var result : List.of(standby(), DOWN)) {
      node.see(standby());
      node.begin(new Decision.Promote(TIMELINE, TIMELINE, "test"));
      node.end();
      assertThat(node.report().primaryOn()).contains(TIMELINE);
      node.see(result);
      assertThat(node.report().primaryOn()).isEmpty();
    }
  }

  @Test
  void aNodeReportsAsPrimaryThroughoutASlowStart() {
    node.leads(record(TIMELINE));
    node.see(DOWN);
    assertThat(node.report().primaryOn()).isEmpty();
    node.begin(new Decision.StartPrimary(TIMELINE, "test"));
    node.end();
    for (var seen :
        List.of(
            new Seen.Starting(Optional.empty(), true),
            new Seen.Unresponsive(Optional.empty(), "", true),
            new Seen.Starting(Optional.empty(), true))) {
      node.see(seen);
      assertThat(node.report().primaryOn()).as("%s", seen).contains(TIMELINE);
    }
    node.see(primary());
    assertThat(node.report().primaryOn()).contains(TIMELINE);
  }

  @Test
  void anAgentThatFindsAPrimaryStartingOrHangingReportsTheRecordsTimeline() {
    for (var seen :
        List.of(
            new Seen.Starting(Optional.empty(), true),
            new Seen.Unresponsive(Optional.empty(), "", true),
            new Seen.Promoting())) {
      node = DrivenNode.undecided();
      node.lease(new LeaseView.Vacant(Optional.of(record(TIMELINE))));
      node.see(seen);
      assertThat(node.report().primaryOn()).as("%s", seen).contains(TIMELINE);
    }
  }

  @Test
  void anUnusableDirectoryIsFencedOnlyIfNoServerCanRunInIt() {
    var ballot = new Ballot(6, DrivenNode.B, new StoreId("b"));
    for (var mayRun : List.of(true, false)) {
      node = DrivenNode.undecided();
      node.lease(new LeaseView.Vacant(Optional.of(record(TIMELINE))));
      node.orders(new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty()));
      node.see(new Seen.Unusable("cannot be used", mayRun));

      assertThat(node.report().replication().fencedFor().isEmpty()).isEqualTo(mayRun);
      assertThat(node.report().position()).isEmpty();
      assertThat(node.report().promotable()).isFalse();
    }
  }

  @Test
  void aRunningServerIsNotConsideredStoppedWhateverItsFilesSay() {
    node.see(primary());
    node.report();
    for (var seen :
        List.of(DOWN, new Seen.NoData(false), new Seen.Unusable("cannot be read", true))) {
      node.see(seen, false, true);
      assertThat(node.instance())
          .isEqualTo(new Instance.Unresponsive(Optional.empty(), true, Duration.ZERO));
      assertThat(node.report().primaryOn()).contains(TIMELINE);
      assertThat(crashes()).isZero();
    }
  }

  /** Otherwise the lease could not be released. */
  @Test
  void aKilledServerIsNoPrimaryAlthoughItsProcessRemains() {
    node.leads(record(TIMELINE));
    node.see(primary());
    assertThat(node.report().primaryOn()).contains(TIMELINE);
    node.see(new Seen.Killed(), false, true);
    assertThat(node.instance()).isEqualTo(new Instance.Killed());
    assertThat(node.report().primaryOn()).isEmpty();
    assertThat(node.report().position()).isEmpty();
    assertThat(node.report().hasData()).contains(true);
    assertThat(node.report().promotable()).isFalse();
  }

  @Test
  void aStandbyThatIsShuttingDownIsIneligible() {
    node.see(standby());
    assertThat(node.report().promotable()).isTrue();

    node.see(standby(), true, true);
    assertThat(node.report().promotable()).isFalse();
    assertThat(MemberReport.ability(node.state, node.now).hindrances())
        .containsExactly(Hindrance.STOPPING);
    node.see(standby());
    assertThat(node.report().promotable()).isTrue();
    node.begin(new Decision.Fence("test"));
    node.see(standby(), true, true);
    assertThat(node.report().promotable())
        .as("an operation of its own ends it and starts it again")
        .isTrue();
  }

  @Test
  void aHungStandbyIsNotReportedAsPrimary() {
    node.see(primary());
    node.see(DOWN);
    node.see(new Seen.Unresponsive(Optional.empty(), "", false));
    assertThat(node.report().primaryOn()).isEmpty();
    assertThat(node.instance())
        .isEqualTo(new Instance.Unresponsive(Optional.empty(), false, Duration.ZERO));
  }

  @Test
  void aNodeReportsNoPositionDuringACloneOrRewind() {
    for (var decision :
        List.of(new Decision.Clone(OTHER, "test"), new Decision.Rewind(OTHER, "test"))) {
      node.see(standby());
      assertThat(node.report().position()).isPresent();
      node.begin(decision);
      assertThat(node.report().position()).isEmpty();
      assertThat(node.report().promotable()).isFalse();
      node.end();
      node.see(new Seen.Starting(Optional.empty(), false));
      assertThat(node.report().position()).as("not the one from before").isEmpty();
      assertThat(node.report().promotable()).isFalse();
      node.see(standby());
      assertThat(node.report().position()).contains(new Position(TIMELINE, new Lsn(9)));
    }
  }

  @Test
  void aNodeWhoseGuardianReportsAnObstacleIsIneligible() {
    node.see(standby());
    assertThat(node.report().promotable()).isTrue();
    node.guardian =
        new HostObservations.Guardian(
            true, false, new HaView.GuardianDeadline.None(), Optional.of("no watchdog"));
    node.decide();
    assertThat(node.report().promotable()).isFalse();
  }

  @Test
  void aNodeWhosePositionIsUnknownIsIneligible() {
    node.see(DOWN);
    assertThat(node.report().promotable()).isFalse();
    node.see(new Seen.Starting(Optional.empty(), false));
    assertThat(node.report().promotable()).isFalse();
    node.see(standby());
    assertThat(node.report().promotable()).isTrue();
    node.see(new Seen.NoData(false));
    assertThat(node.report().promotable()).as("it may make a new cluster").isTrue();
  }

  /** The next leader need not wait for the old primary to restart. */
  @Test
  void aPrimaryThatHasShutDownReportsItsPositionAndIsIneligible() {
    var end = new Position(TIMELINE, new Lsn(8));
    for (var how : Instance.Shutdown.values()) {
      node.lease(new LeaseView.Vacant(Optional.of(record(TIMELINE))));
      node.see(new Seen.Down(ID, new Position(TIMELINE, new Lsn(7)), how));
      assertThat(node.report().position()).as("asynchronous, %s", how).isEmpty();
      var sync = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 2)), 2);
      node.lease(new LeaseView.Vacant(Optional.of(record(TIMELINE).withSync(Optional.of(sync)))));
      assertThat(node.report().position())
          .as("synchronous, %s", how)
          .isEqualTo(Optional.of(end).filter(_ -> how == Instance.Shutdown.PRIMARY_CLEAN));
      assertThat(node.report().promotable()).isFalse();
    }
  }

  @Test
  void theAddressOfASilentLeaderIsKept() {
    var address = new Endpoint("10.0.0.2", 5432);
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    assertThat(source().addressed()).isFalse();
    node.members(Statuses.primary(OTHER, address, TIMELINE));
    node.members();
    assertThat(node.state.members().addressOf(OTHER)).contains(address);
    assertThat(source()).isEqualTo(new Goal.Source(OTHER, false, true));
  }

  @Test
  void dataIsClonedAfterThreeConsecutiveFailedRecoveries() {
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    recover(false);
    recover(true);
    recover(false);
    recover(false);
    assertThat(node.view().rejoin()).isEmpty();
    recover(false);
    assertThat(node.view().rejoin()).contains(Rejoin.CLONE);
  }

  @Test
  void aRecoveryThatTheHostPreventsCostsNoClone() {
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    for (var attempt = 0; attempt < 5; attempt++) {
      node.end(
          new OperationResult(
              Operation.CRASH_RECOVERY,
              new Outcome.Failed("a lock file is in the way"),
              new OperationResult.Learned.NotAttempted()));
      assertThat(node.view().rejoin()).isEmpty();
    }
    assertThat(node.state.failures().toString()).contains("a lock file is in the way");
  }

  @Test
  void streamingCancelsAPendingRewindOrClone() {
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    for (var rejoin : Rejoin.values()) {
      var walCompared =
          new Learned.WalCompared(rejoin, new Against(OTHER, node.state.term()), Optional.empty());
      var result = new OperationResult(Operation.COMPARE_WAL, new Outcome.Done(""), walCompared);
      node.end(result);
      node.see(standby());
      assertThat(node.view().rejoin()).contains(rejoin);
      node.see(streaming(TIMELINE));
      assertThat(node.view().rejoin().filter(it -> it != Rejoin.FOLLOW)).isEmpty();
    }
  }

  @Test
  void aStandbyReportsWhetherItHasJustReceivedFromThePrimary() {
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    node.see(streaming(TIMELINE, Duration.ofMillis(10)));
    assertThat(node.report().replication().receives()).isTrue();
    node.begin(new Decision.Fence("test"));
    assertThat(node.report().replication().receives()).as("it is being shut off").isFalse();
    node.end();
    node.see(streaming(TIMELINE, Duration.ofMillis(600)));
    assertThat(node.report().replication().receives()).isFalse();
    node.see(standby());
    assertThat(node.report().replication().receives()).isFalse();
  }

  @Test
  void aPrimaryThatTheGuardianStoppedHasNotCrashed() {
    node.see(primary());
    node.take(new NodeInput.PostmasterExited(node.now, true));
    node.see(DOWN);
    assertThat(crashes()).isZero();
  }

  @Test
  void anObservationFromBeforeAnOperationIsRepeated() {
    var stale =
        new Observation(
            node.state.work().epoch(), primary(), Optional.empty(), false, Optional.empty());
    node.begin(new Decision.Stop(false, "test"));
    node.end();
    node.drain(NodeEffect.Observe.class);
    node.take(new NodeInput.Observed(node.now, stale, false));
    assertThat(node.instance()).isInstanceOf(Instance.Unobserved.class);
    assertThat(node.drain(NodeEffect.Observe.class))
        .containsExactly(new NodeEffect.Observe(node.state.work().epoch()));
  }

  /** Its processes may still be exiting, and refuse connections. */
  @Test
  void aPrimaryThatIsBeingStoppedCountsAsStoppedOnceAllWalIsWritten() {
    var refusing = new Seen.Starting(Optional.of(ID), true);
    var written = new NodeInput.ShutDown(node.now, ID, new Position(TIMELINE, new Lsn(7)));
    node.see(refusing, true, true);
    node.take(written);
    assertThat(node.instance()).as("nobody stops it").isInstanceOf(Instance.Starting.class);

    node.begin(new Decision.Stop(false, "test"));
    node.take(written);
    node.see(refusing, true, true);
    assertThat(node.instance())
        .isEqualTo(new Instance.Stopped(ID, TIMELINE, Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(node.state.postgres().shutDownAt()).contains(new Position(TIMELINE, new Lsn(8)));

    node.end();
    assertThat(node.instance()).isInstanceOf(Instance.Unobserved.class);
  }

  @Test
  void streamingAnEarlierTimelineForMomentsDoesNotCount() {
    node.lease(new LeaseView.Theirs(OTHER, record(TIMELINE)));
    for (var seen :
        List.of(
            streaming(TIMELINE),
            streaming(TIMELINE - 1),
            standby(),
            new Seen.Unresponsive(Optional.empty(), "", false),
            streaming(TIMELINE - 1))) {
      node.pass(SECOND);
      node.see(seen);
    }
    assertThat(((Instance.Standby) node.instance()).notStreamingFor())
        .isEqualTo(Duration.ofSeconds(3));
    node.see(streaming(TIMELINE));
    assertThat(((Instance.Standby) node.instance()).notStreamingFor()).isZero();
  }

  @Test
  void aCopyIsNewUntilItStreams() {
    assertThat(node.state.rejoining().isNewCopy()).isFalse();
    node.begin(new Decision.Clone(OTHER, "test"));
    node.end();
    node.see(standby());
    assertThat(node.state.rejoining().isNewCopy()).isTrue();
    node.see(streaming(TIMELINE));
    node.see(standby());
    assertThat(node.state.rejoining().isNewCopy()).isFalse();
  }

  private int crashes() {
    return node.state.eligibility().crashes();
  }

  private Goal.Source source() {
    return ((Goal.Standby) node.view().goal()).source();
  }

  private void recover(boolean succeeds) {
    node.end(
        OperationResult.of(
            Operation.CRASH_RECOVERY,
            succeeds ? new Outcome.Done("") : new Outcome.Failed("test")));
  }

  @Test
  void aStoppedServerIsObservedAgainOnceTheRecordIsKnown() {
    var node = new DrivenNode();
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    node.drain(NodeEffect.Observe.class);

    node.lease(new LeaseView.Vacant(Optional.of(Samples.record(3))));
    assertThat(node.drain(NodeEffect.OnOperation.class))
        .as("a start would hide a manual promotion")
        .isEmpty();
    assertThat(node.drain(NodeEffect.Observe.class)).isNotEmpty();

    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(node.state.work().busy()).contains(Operation.START_STANDBY);
  }
}
