package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the election is told of a fence, before, during and after. */
class WalFenceTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final String ID = "7000000000000000001";
  private static final Ballot BALLOT = new Ballot(5, OTHER, new StoreId("b-1"));
  private static final ElectionOrders FENCE =
      new ElectionOrders(Optional.of(BALLOT), Optional.empty(), Optional.empty());
  private static final Position SHOWN = new Position(3, new Lsn(1_000));
  private static final Position MEASURED = new Position(3, new Lsn(1_500));

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME, OTHER), Map.of());
  private final Duration now = Duration.ofHours(1);
  private LocalPostgres told = LocalPostgres.NOTHING;

  @Test
  void aStandbyThatMayStreamIsNotToldToBeFenced() {
    synchronous();
    see(standby(Optional.of(SHOWN.lsn())));
    Hears.orders(knowledge, FENCE);
    assertThat(tell().replication().fencedFor()).isEmpty();
    assertThat(tell().position()).contains(SHOWN);
  }

  @Test
  void theFenceIsToldWithAllThatIsThere() {
    synchronous();
    see(standby(Optional.of(SHOWN.lsn())));
    Hears.orders(knowledge, FENCE);
    begin(new Decision.Fence("test"));
    assertThat(tell().replication().fencedFor()).isEmpty();
    end(Operation.FENCE, new Learned.Measured(MEASURED, true));
    assertThat(tell().replication().fencedFor()).contains(BALLOT);
    assertThat(tell().position()).contains(MEASURED);
    see(standby(Optional.of(SHOWN.lsn())));
    assertThat(tell().position()).as("it shows less").contains(MEASURED);
  }

  @Test
  void aFenceWhoseEndIsNotKnownIsToldWithoutAPosition() {
    synchronous();
    see(standby(Optional.of(SHOWN.lsn())));
    Hears.orders(knowledge, FENCE);
    begin(new Decision.Fence("test"));
    end(Operation.FENCE, new Learned.Closed());
    assertThat(tell().replication().fencedFor()).contains(BALLOT);
    assertThat(tell().position()).isEmpty();
    see(standby(Optional.of(SHOWN.lsn())));
    assertThat(tell().position()).isEmpty();
  }

  @Test
  void aFailedFenceIsNone() {
    synchronous();
    see(standby(Optional.of(SHOWN.lsn())));
    Hears.orders(knowledge, FENCE);
    begin(new Decision.Fence("test"));
    end(Operation.FENCE, new Learned.Nothing());
    assertThat(tell().replication().fencedFor()).isEmpty();
  }

  @Test
  void theEndOfTheOrderIsToldBeforeAnybodyIsFollowed() {
    synchronous();
    see(standby(Optional.of(SHOWN.lsn())));
    Hears.orders(knowledge, FENCE);
    begin(new Decision.Fence("test"));
    end(Operation.FENCE, new Learned.Measured(MEASURED, true));
    Hears.orders(knowledge, ElectionOrders.NONE);
    assertThat(tell().replication().fencedFor()).isEmpty();
    begin(new Decision.Follow(OTHER, "test"));
    Hears.orders(knowledge, FENCE);
    assertThat(tell().replication().fencedFor()).as("it follows by now").isEmpty();
  }

  /** It streamed a new timeline so briefly that nobody saw it, and its control file lags behind. */
  @Test
  void whatAFenceHasMeasuredIsToldAsLongAsThatServerRuns() {
    synchronous();
    var newer = new Position(SHOWN.timeline() + 1, SHOWN.lsn());
    begin(new Decision.Fence("test"));
    end(Operation.FENCE, new Learned.Measured(newer, true));
    begin(new Decision.Follow(OTHER, "test"));
    see(standby(Optional.of(SHOWN.lsn())));
    assertThat(tell().position()).contains(newer);
    end(Operation.FOLLOW, new Learned.Nothing());
    see(standby(Optional.of(SHOWN.lsn())));
    assertThat(tell().position()).contains(newer);
    begin(new Decision.StartStandby(Optional.of(OTHER), "test"));
    see(standby(Optional.of(SHOWN.lsn())));
    assertThat(tell().position()).as("another server").contains(SHOWN);
  }

  @Test
  void stoppedDataAreFencedAndTheirEndIsUnknown() {
    synchronous();
    see(new Seen.Down(ID, new Position(3, Lsn.ZERO), Instance.Shutdown.PRIMARY_UNCLEAN));
    Hears.orders(knowledge, FENCE);
    assertThat(tell().replication().fencedFor()).contains(BALLOT);
    assertThat(tell().position()).isEmpty();
    begin(new Decision.StartStandby(Optional.empty(), "test"));
    assertThat(tell().replication().fencedFor()).contains(BALLOT);
    assertThat(tell().position()).isEmpty();
  }

  @Test
  void aStartThatFollowsBreaksTheFence() {
    synchronous();
    see(new Seen.Down(ID, new Position(3, Lsn.ZERO), Instance.Shutdown.STANDBY));
    begin(new Decision.StartStandby(Optional.of(OTHER), "test"));
    Hears.orders(knowledge, FENCE);
    assertThat(tell().replication().fencedFor()).isEmpty();
    assertThat(HaPolicy.decide(knowledge.view(now))).isInstanceOf(Decision.Stop.class);
  }

  @Test
  void aCopyThatIsUnderWayGoesOnAndFollowsNobody() {
    synchronous();
    see(new Seen.NoData(false));
    var gate = begin(new Decision.Clone(OTHER, "test"));
    Hears.orders(knowledge, FENCE);
    knowledge.turns(now);
    assertThat(tell().replication().fencedFor()).contains(BALLOT);
    assertThat(HaPolicy.decide(knowledge.view(now))).isInstanceOf(Decision.Stay.class);
    assertThat(gate.mayFollow()).isFalse();
  }

  @Test
  void aCopyThatIsAboutToFollowIsStopped() {
    synchronous();
    see(new Seen.NoData(false));
    var gate = begin(new Decision.Clone(OTHER, "test"));
    assertThat(gate.mayFollow()).isTrue();
    Hears.orders(knowledge, FENCE);
    knowledge.turns(now);
    assertThat(tell().replication().fencedFor()).isEmpty();
    assertThat(HaPolicy.decide(knowledge.view(now))).isInstanceOf(Decision.Stop.class);
  }

  @Test
  void whatWasNotReadYetIsNoPositionInSynchronousMode() {
    see(standby(Optional.empty()));
    assertThat(tell().position()).isPresent();
    synchronous();
    assertThat(tell().position()).isEmpty();
    assertThat(HaPolicy.decide(knowledge.view(now)))
        .isEqualTo(new Decision.Fence("no leader; the election needs the local WAL position"));
  }

  /** Standbys that connect meanwhile get all that was received, the part of a record too. */
  @Test
  void aPromotionIsToldWithAPositionOnlyIfNothingIsBehindIt() {
    for (var whole : List.of(true, false)) {
      synchronous();
      see(standby(Optional.of(SHOWN.lsn())));
      begin(new Decision.Fence("test"));
      end(Operation.FENCE, new Learned.Measured(MEASURED, whole));
      assertThat(tell().position()).contains(MEASURED);
      begin(new Decision.Promote(SHOWN.timeline(), SHOWN.timeline() + 1, "test"));
      assertThat(tell().position()).isEqualTo(Optional.of(MEASURED).filter(_ -> whole));
      end(Operation.PROMOTE, new Learned.Nothing());
    }
  }

  private void synchronous() {
    var set = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 2)), 2);
    Hears.lease(
        knowledge,
        new LeaseView.Vacant(
            Optional.of(
                new ClusterRecord(
                    4,
                    Optional.of(OTHER),
                    Optional.of(OTHER),
                    3,
                    VoterSet.ofUnheard(Set.of(ME, OTHER)),
                    Optional.empty(),
                    Optional.of(set),
                    List.of(),
                    5_000,
                    Optional.of(ID),
                    Map.of()))));
  }

  private FollowGate begin(Decision decision) {
    return knowledge.begins(decision);
  }

  private void end(Operation operation, Learned learned) {
    OperationRules.of(
        new OperationResult(operation, new Outcome.Done("test"), learned), knowledge, now);
  }

  private LocalPostgres tell() {
    told = ElectionReport.of(knowledge, Tags.NONE, told, now);
    return told;
  }

  private void see(Seen seen) {
    knowledge.saw(new Observation(0, seen, Optional.empty(), false, Optional.of(1L)), false, now);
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
