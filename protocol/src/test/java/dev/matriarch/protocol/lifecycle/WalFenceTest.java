package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the node reports to the election before, during and after fencing. */
class WalFenceTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final String ID = "7000000000000000001";
  private static final Ballot BALLOT = new Ballot(5, OTHER, new StoreId("b-1"));
  private static final ElectionOrders FENCE =
      new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.empty());
  private static final Position SHOWN = new Position(3, new Lsn(1_000));
  private static final Position MEASURED = new Position(3, new Lsn(1_500));

  private final DrivenNode node = DrivenNode.undecided();

  @Test
  void aStandbyThatMayStreamIsNotReportedAsFenced() {
    synchronous();
    node.see(standby(Optional.of(SHOWN.lsn())));
    node.report();
    node.orders(FENCE);
    assertThat(node.report().replication().fencedFor()).isEmpty();
    assertThat(node.report().position()).contains(SHOWN);
  }

  @Test
  void aCompletedFenceIsReportedWithTheMeasuredPosition() {
    synchronous();
    node.see(standby(Optional.of(SHOWN.lsn())));
    node.orders(FENCE);
    node.begin(new Decision.Fence("test"));
    assertThat(node.report().replication().fencedFor()).isEmpty();
    node.end(new Learned.Measured(MEASURED, true));
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).contains(MEASURED);
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).as("it shows less").contains(MEASURED);
  }

  @Test
  void aFenceWithAnUnknownEndOfWalIsReportedWithoutAPosition() {
    synchronous();
    node.see(standby(Optional.of(SHOWN.lsn())));
    node.orders(FENCE);
    node.begin(new Decision.Fence("test"));
    node.end(new Learned.Closed());
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).isEmpty();
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).isEmpty();
  }

  @Test
  void aMemberUnawareOfSynchronousModeReportsOnlyTheMeasuredPosition() {
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).contains(SHOWN);
    node.orders(FENCE);

    node.begin(new Decision.Fence("test"));
    node.end(new Learned.Measured(MEASURED, true));

    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).contains(MEASURED);
  }

  @Test
  void aFailedFenceIsNotReported() {
    synchronous();
    node.see(standby(Optional.of(SHOWN.lsn())));
    node.orders(FENCE);
    node.begin(new Decision.Fence("test"));
    node.end(new Learned.Nothing());
    assertThat(node.report().replication().fencedFor()).isEmpty();
  }

  @Test
  void aWithdrawnFenceIsNoLongerReportedBeforeTheStandbyFollows() {
    synchronous();
    node.see(standby(Optional.of(SHOWN.lsn())));
    node.orders(FENCE);
    node.begin(new Decision.Fence("test"));
    node.end(new Learned.Measured(MEASURED, true));
    node.orders(ElectionOrders.NONE);
    assertThat(node.report().replication().fencedFor()).isEmpty();
    node.begin(new Decision.Follow(OTHER, "test"));
    node.orders(FENCE);
    assertThat(node.report().replication().fencedFor()).as("it follows by now").isEmpty();
  }

  /**
   * The standby streamed a new timeline too briefly to be observed, and its control file lags
   * behind.
   */
  @Test
  void theMeasuredPositionIsReportedUntilTheServerRestarts() {
    synchronous();
    var newer = new Position(SHOWN.timeline() + 1, SHOWN.lsn());
    node.begin(new Decision.Fence("test"));
    node.end(new Learned.Measured(newer, true));
    node.begin(new Decision.Follow(OTHER, "test"));
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).contains(newer);
    node.end(new Learned.Nothing());
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).contains(newer);
    node.begin(new Decision.StartStandby(Optional.of(OTHER), "test"));
    node.see(standby(Optional.of(SHOWN.lsn())));
    assertThat(node.report().position()).as("another server").contains(SHOWN);
  }

  @Test
  void aStoppedServerIsReportedAsFencedWithoutAPosition() {
    synchronous();
    node.see(new Seen.Down(ID, new Position(3, Lsn.ZERO), Instance.Shutdown.PRIMARY_UNCLEAN));
    node.orders(FENCE);
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).isEmpty();
    node.begin(new Decision.StartStandby(Optional.empty(), "test"));
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(node.report().position()).isEmpty();
  }

  @Test
  void aStartWithAnUpstreamIsNotReportedAsFencedAndIsStopped() {
    synchronous();
    node.see(new Seen.Down(ID, new Position(3, Lsn.ZERO), Instance.Shutdown.STANDBY));
    node.begin(new Decision.StartStandby(Optional.of(OTHER), "test"));
    node.orders(FENCE);
    assertThat(node.report().replication().fencedFor()).isEmpty();
    assertThat(HaPolicy.decide(node.view())).isInstanceOf(Decision.Stop.class);
  }

  @Test
  void aFencedCloneContinuesButMayNotStartStreaming() {
    synchronous();
    node.see(new Seen.NoData(false));
    node.begin(new Decision.Clone(OTHER, "test"));
    node.orders(FENCE);
    node.decide();
    assertThat(node.report().replication().fencedFor()).contains(BALLOT);
    assertThat(HaPolicy.decide(node.view())).isInstanceOf(Decision.Stay.class);
    assertThat(mayFollow()).isFalse();
    assertThat(mayFollow()).as("the answer is final").isFalse();
  }

  @Test
  void aFenceStopsACloneThatIsAboutToStream() {
    synchronous();
    node.see(new Seen.NoData(false));
    node.begin(new Decision.Clone(OTHER, "test"));
    assertThat(mayFollow()).isTrue();
    node.orders(FENCE);
    node.decide();
    assertThat(node.report().replication().fencedFor()).isEmpty();
    assertThat(node.drain(NodeEffect.OnOperation.class))
        .containsExactly(new NodeEffect.Cancel(), new NodeEffect.StopNow(true));
    assertThat(mayFollow()).as("the answer is final").isTrue();
  }

  @Test
  void inSynchronousModeAStandbyWithUnknownReceivedWalReportsNoPosition() {
    node.see(standby(Optional.empty()));
    assertThat(node.report().position()).isPresent();
    synchronous();
    assertThat(node.report().position()).isEmpty();
    assertThat(HaPolicy.decide(node.view()))
        .isEqualTo(new Decision.Fence("no leader; the election needs the local WAL position"));
  }

  /**
   * Standbys that connect during the promotion get all received WAL, including a partial record.
   */
  @Test
  void aPromotionReportsAPositionOnlyIfTheWalEndsAtARecordBoundary() {
    for (var whole : List.of(true, false)) {
      synchronous();
      node.see(standby(Optional.of(SHOWN.lsn())));
      node.begin(new Decision.Fence("test"));
      node.end(new Learned.Measured(MEASURED, whole));
      assertThat(node.report().position()).contains(MEASURED);
      node.begin(new Decision.Promote(SHOWN.timeline(), SHOWN.timeline() + 1, "test"));
      assertThat(node.report().position()).isEqualTo(Optional.of(MEASURED).filter(_ -> whole));
      node.end(new Learned.Nothing());
    }
  }

  @Test
  void aFenceDuringARewindDoesNotKeepTheNextCloneFromStreaming() {
    synchronous();
    node.begin(new Decision.Rewind(OTHER, "test"));
    node.orders(FENCE);
    node.decide();
    node.orders(ElectionOrders.NONE);
    assertThat(mayFollow()).as("the fence was reported").isFalse();
    node.end();
    node.begin(new Decision.Clone(OTHER, "test"));
    assertThat(mayFollow()).isTrue();
  }

  /** A standby leader sets its source again only if that is not the configured upstream. */
  @Test
  void aRepairOrAFailedChangeLeavesNoConfiguredUpstream() {
    node.begin(new Decision.Follow(OTHER, "test"));
    node.fail("could not repair the end of the WAL");
    assertThat(node.view().configuredUpstream()).isEmpty();

    node.begin(new Decision.Follow(OTHER, "test"));
    node.end();
    assertThat(node.view().configuredUpstream()).contains(OTHER);
    var against = new OperationResult.Against(OTHER, 4);
    node.begin(new Decision.CompareWal(OTHER, "test"));
    node.end(
        new Learned.Repaired(new Learned.WalCompared(Rejoin.FOLLOW, against, Optional.empty())));
    assertThat(node.view().configuredUpstream()).isEmpty();
    assertThat(node.state.rejoining().against(against, node.now)).contains(Rejoin.FOLLOW);
  }

  private boolean mayFollow() {
    node.take(new NodeInput.AboutToFollow(node.now));
    return node.drain(NodeEffect.MayFollow.class).getLast().allowed();
  }

  private void synchronous() {
    var set = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 2)), 2);
    node.lease(
        new LeaseView.Vacant(
            Optional.of(
                new ClusterRecord(
                    4,
                    Optional.of(OTHER),
                    Optional.of(OTHER),
                    3,
                    VoterSet.withUnknownStores(Set.of(ME, OTHER)),
                    Optional.empty(),
                    Optional.of(set),
                    List.of(),
                    5_000,
                    Optional.of(ID),
                    Map.of()))));
  }

  private static Seen standby(Optional<Lsn> received) {
    return new Seen.Up(
        new InstanceStatus(
            ID,
            150_018,
            Instant.EPOCH,
            new InstanceStatus.Standby(
                SHOWN.timeline(),
                received,
                Optional.of(SHOWN.lsn()),
                Optional.empty(),
                false,
                InstanceStatus.UpstreamSetting.of(""),
                Optional.empty()),
            List.of(),
            List.of(),
            List.of()),
        false);
  }
}
