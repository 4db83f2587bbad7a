package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.Version;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which promises a candidate needs in synchronous mode. */
class SynchronousWinRulesTest {
  private final Bench node = Bench.synchronous(set(2, A, B, C));

  @Test
  void aReadQuorumOfFencedMembersWins() {
    stands(100).hears(promise(C, 1, 90, true));
    assertThat(accepting().leader()).contains(A);
    assertThat(accepting().timeline()).isEqualTo(4);
    assertThat(accepting().sync()).contains(set(2, A, B, C));
  }

  @Test
  void walOnATimelineThatNoRecordAssignedDoesNotWin() {
    var foreign = Bench.local(Optional.empty(), Optional.of(new Position(4, new Lsn(50))));
    node.reports(Bench.with(foreign, held(50, Optional.empty()).replication())).stands();
    node.reports(Bench.with(foreign, held(50, Optional.of(node.ballot())).replication()));
    var second = promise(C, 1, 100, true);

    node.hears(promise(B, 1, 100, true)).hears(second);

    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aCandidateWhoseServerCrashedMayCampaignAgainWithinARound() {
    stands(100);
    var second = promise(C, 1, 90, true);
    var fenced = held(100, Optional.of(node.ballot())).replication();

    node.reports(Bench.with(LocalPostgres.UNKNOWN, fenced)).hears(second);

    assertThat(((ElectionRole.Idle) node.state.role()).tryAfter())
        .isLessThan(node.now.plus(ElectionTiming.DEFAULT.roundTimeout()));
  }

  @Test
  void aVoterThatStillHasTheLeaderLetsARefusedCandidateAskAgain() {
    var ballot = node.state.voter().promised();
    node.hears(Bench.beat(ballot, 1));

    node.hears(
        new ElectionMessage.Prepare(Bench.ballot(ballot.term() + 1, C), Optional.empty(), false));

    assertThat(node.sent(C, ElectionMessage.Refused.class)).hasSize(1);
    assertThat(((ElectionRole.Idle) node.state.role()).tryAfter())
        .isGreaterThanOrEqualTo(node.now.plus(ElectionTiming.DEFAULT.resend()));
  }

  @Test
  void aMajorityWithoutAReadQuorumWaits() {
    stands(100).hears(promise(C, 2, 90, true));
    assertThat(node.state.role())
        .as("another incarnation")
        .isInstanceOf(ElectionRole.Preparing.class);
    node.hears(unknownPosition(C));
    assertThat(node.state.role()).as("no position").isInstanceOf(ElectionRole.Preparing.class);
    node.hears(promise(C, 1, 90, true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aBetterNodeThatCanLeadGoesFirst() {
    stands(100).hears(promise(C, 1, 101, true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(node.orders().fetch()).isEmpty();
  }

  @Test
  void theWalOfABetterNodeIsFetchedIfYieldingToItElectedNoLeader() {
    stands(100).hears(promise(C, 1, 101, true));
    stands(100).hears(promise(C, 1, 101, true));
    assertThat(node.orders().fetch()).contains(new ElectionOrders.Fetch(C, at(101)));
    node.reports(held(101, Optional.of(node.ballot())));
    assertThat(accepting().leader()).contains(A);
  }

  @Test
  void theWalOfABetterNodeThatCannotLeadIsFetched() {
    stands(100).hears(promise(C, 1, 101, false));
    assertThat(node.orders().fetch()).contains(new ElectionOrders.Fetch(C, at(101)));
    node.reports(held(101, Optional.of(node.ballot())));
    assertThat(accepting().leader()).contains(A);
    assertThat(node.orders().fetch()).isEmpty();
  }

  @Test
  void aVotersPositionInsideARecordCountsOnceItsBytesAreFetched() {
    stands(100).hears(promise(C, 1, 101, false));
    var fenced = Optional.of(node.ballot());
    node.reports(
        Bench.with(
            held(100, fenced),
            new LocalPostgres.Replication(
                Optional.of(1L),
                fenced,
                Optional.empty(),
                false,
                Set.of(),
                Optional.empty(),
                Optional.of(at(101)),
                false)));
    assertThat(accepting().history().getLast().fork()).isEqualTo(at(100).lsn());
  }

  @Test
  void nothingIsFetchedUnderANewerPromise() {
    stands(100).hears(promise(C, 1, 101, false));
    var newer = Bench.ballot(node.ballot().term() + 1, B);
    node.hears(new ElectionMessage.Prepare(newer, Optional.empty(), false));
    node.reports(held(100, Optional.of(newer)));
    assertThat(node.orders().fetch()).isEmpty();
    assertThat(node.orders().fenceFor()).contains(newer);
  }

  @Test
  void aWinnerOutsideTheSetJoinsIt() {
    var outside = Bench.synchronous(set(2, B, C));
    stands(outside, 100).hears(promise(outside, C, 1, 90, true));
    var won = ((ElectionRole.Accepting) outside.state.role()).proposal().value().record();
    assertThat(won.sync()).contains(set(2, A, B, C));
  }

  @Test
  void aWinnerWithAllWalOfTheSetsOnlyMemberReplacesItInTheSet() {
    var outside = Bench.synchronous(set(1, C));
    stands(outside, 100).hears(promise(outside, C, 1, 100, false));
    var won = ((ElectionRole.Accepting) outside.state.role()).proposal().value().record();
    assertThat(won.sync()).contains(set(1, A));
  }

  @Test
  void anOperatorMayAcceptLoss() {
    node.reports(held(100, Optional.empty()));
    node.takes(new ElectionInput.Force(node.now, "by hand", false));
    node.reports(held(100, Optional.of(node.ballot())));
    node.hears(unknownPosition(C));
    assertThat(accepting().sync()).contains(set(1, A));
    assertThat(accepting().history().getLast().reason())
        .isEqualTo("forced, commits may be lost: by hand");
  }

  @Test
  void aLeaderInAReelectionRefreshesItsPositionIfAStandbyReportsMoreWal() {
    stands(100).hears(promise(C, 1, 90, true));
    node.hears(new ElectionMessage.Accepted(C, Bench.store(C), new Version(node.ballot(), 1)));
    node.reports(leaderAt(200));
    var ballot = node.leader().lease().ballot();
    node.hears(new ElectionMessage.Refused(B, ballot, 9, 0));
    assertThat(node.machine.view(node.state, node.now).needsPosition())
        .as("a look is due")
        .isTrue();
    node.hears(
        new ElectionMessage.Promise(
            C,
            Bench.store(C),
            node.ballot(),
            new Incarnation(C, 1),
            Optional.empty(),
            Optional.of(new Position(4, new Lsn(201))),
            true,
            true));
    assertThat(node.state.role()).as("waits").isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.view()).isInstanceOf(LeaseView.Mine.class);
    node.reports(leaderAt(205));
    assertThat(accepting().leader()).contains(A);
    assertThat(accepting().timeline()).isEqualTo(4);
  }

  /**
   * The first commit waits for the standbys, which cannot follow before they know of the new
   * timeline.
   */
  @Test
  void aHeartbeatAnnouncesTheNewTimelineAsSoonAsItsStartIsKnown() {
    stands(100).hears(promise(C, 1, 90, true));
    node.hears(new ElectionMessage.Accepted(C, Bench.store(C), new Version(node.ballot(), 1)));
    node.reports(Bench.local(Optional.of(4), Optional.empty()));
    assertThat(node.sent(C, ElectionMessage.Beat.class)).as("its log may have more").isEmpty();
    node.reports(Bench.local(Optional.of(4), Optional.of(at(100))));
    assertThat(node.sent(C, ElectionMessage.Beat.class))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.position()).contains(new Position(4, new Lsn(100)));
          assertThat(it.primary()).isTrue();
        });
    node.reports(leaderAt(200));
    assertThat(node.sent(C, ElectionMessage.Beat.class)).as("they know").isEmpty();
  }

  private static LocalPostgres leaderAt(long lsn) {
    var set = Optional.of(set(2, A, B, C));
    return Bench.with(
        Bench.local(Optional.of(4), Optional.of(new Position(4, new Lsn(lsn)))),
        new LocalPostgres.Replication(
            Optional.of(1L), Optional.empty(), Optional.empty(), false, Set.of(set), set));
  }

  @Test
  void dataThatTheVoterStateDoesNotKnowGetsANewIncarnation() {
    var other =
        new LocalPostgres(
            true,
            Optional.of(true),
            Optional.empty(),
            Optional.of(at(100)),
            Optional.of(Bench.SYSTEM),
            1,
            0,
            new LocalPostgres.Replication(
                Optional.of(77L),
                Optional.empty(),
                Optional.empty(),
                false,
                Set.of(),
                Optional.empty()));
    node.reports(other);
    var number = node.orders().incarnation().orElseThrow();
    assertThat(number).isNotIn(1L, 77L);
    assertThat(node.state.voter().incarnation()).isEqualTo(new Incarnation(A, number));
    node.reports(other);
    assertThat(node.orders().incarnation()).as("ordered once").contains(number);
  }

  @Test
  void dataWithLessWalThanWasReportedGetsANewIncarnation() {
    stands(100);
    node.reports(held(99, Optional.of(node.ballot())));
    assertThat(node.orders().incarnation()).isPresent();
  }

  @Test
  void aReplayPositionWithWalLeftOnDiskIsNoRollback() {
    stands(100);
    var replaying =
        new LocalPostgres.Replication(
            Optional.of(1L),
            Optional.empty(),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty(),
            Optional.empty(),
            true);
    node.reports(Bench.with(held(99, Optional.empty()), replaying));
    assertThat(node.orders().incarnation()).isEmpty();
  }

  private Bench stands(long lsn) {
    return stands(node, lsn);
  }

  private static Bench stands(Bench bench, long lsn) {
    bench.reports(held(lsn, Optional.empty())).stands();
    return bench.reports(held(lsn, Optional.of(bench.ballot())));
  }

  private ClusterRecord accepting() {
    return ((ElectionRole.Accepting) node.state.role()).proposal().value().record();
  }

  private ElectionMessage.Promise promise(NodeId from, long incarnation, long lsn, boolean able) {
    return promise(node, from, incarnation, lsn, able);
  }

  private static ElectionMessage.Promise promise(
      Bench to, NodeId from, long incarnation, long lsn, boolean able) {
    return new ElectionMessage.Promise(
        from,
        Bench.store(from),
        to.ballot(),
        new Incarnation(from, incarnation),
        Optional.empty(),
        Optional.of(at(lsn)),
        able,
        true);
  }

  private ElectionMessage.Promise unknownPosition(NodeId from) {
    return new ElectionMessage.Promise(
        from,
        Bench.store(from),
        node.ballot(),
        new Incarnation(from, 1),
        Optional.empty(),
        Optional.empty(),
        true,
        true);
  }

  private static Position at(long lsn) {
    return new Position(3, new Lsn(lsn));
  }
}
