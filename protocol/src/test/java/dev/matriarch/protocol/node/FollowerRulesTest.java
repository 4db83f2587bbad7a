package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A running standby and a leader on a later timeline, in synchronous mode. */
class FollowerRulesTest extends HaPolicySpace {
  private static final long FORK = 100;
  private static final NodeId FORMER = new NodeId("c");
  private static final Decision FOLLOW = new Decision.Follow(OTHER, "b is the leader");

  @Test
  void aStandbyOnAnOlderTimelineIsFencedBeforeItFollows() {
    assertThat(HaPolicy.decide(standbyAt(FORK, TIMELINE - 1).build()))
        .isInstanceOf(Decision.Fence.class);
    assertThat(HaPolicy.decide(standbyAt(FORK, TIMELINE).build()))
        .as("on the leader's timeline all along")
        .isEqualTo(FOLLOW);
  }

  @Test
  void aStandbyWhoseWalTheLeaderHasFollowsAtOnce() {
    var view = fencedAt(FORK, TIMELINE - 1);
    view.leaderReady = false;
    assertThat(HaPolicy.decide(view.build())).isEqualTo(FOLLOW);
  }

  @Test
  void aStandbyDoesNotFollowALeaderThatMayStillServeAPartialRecord() {
    var view = fencedAt(FORK, TIMELINE - 1);
    view.leaderReady = false;
    view.orders =
        new ElectionOrders(
            Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), true);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
  }

  @Test
  void walThatTheLeaderMayLackIsComparedBeforeTheStandbyFollows() {
    var view = fencedAt(FORK + 1, TIMELINE - 1);
    view.leaderReady = false;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
    view.leaderReady = true;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.CompareWal.class);
    view.rejoin = Optional.of(Rejoin.FOLLOW);
    assertThat(HaPolicy.decide(view.build())).isEqualTo(FOLLOW);
    for (var apart : List.of(Rejoin.REWIND, Rejoin.CLONE)) {
      view.rejoin = Optional.of(apart);
      assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stop.class);
    }
  }

  @Test
  void walOnATimelineThatTheRecordLacksIsCompared() {
    assertThat(HaPolicy.decide(fencedAt(1, TIMELINE - 2).build()))
        .isInstanceOf(Decision.CompareWal.class);
    assertThat(HaPolicy.decide(fencedAt(1, TIMELINE + 1).build()))
        .isInstanceOf(Decision.CompareWal.class);
  }

  @Test
  void inAsynchronousModeAStandbyFollowsWithoutBeingFenced() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var ahead =
        view(
            streamingFrom(FORMER, FORK + 1, TIMELINE - 1),
            theirs,
            new HaView.GuardianDeadline.None());
    assertThat(HaPolicy.decide(ahead.build())).isEqualTo(FOLLOW);
  }

  /**
   * The standby may have been rewound to the lost leader, and still need WAL to become consistent.
   */
  @Test
  void aStandbyThatStartsWithALostLeaderAsItsSourceFollowsTheNewLeader() {
    var theirs = new LeaseView.Theirs(OTHER, record(Optional.of(OURS)));
    var starting = new Instance.Starting(Optional.of(OURS), false);
    var view = view(starting, theirs, new HaView.GuardianDeadline.None());
    for (var configuredUpstream : List.of(Optional.<NodeId>empty(), Optional.of(OTHER))) {
      view.told = configuredUpstream;
      assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
    }
    view.told = Optional.of(FORMER);
    assertThat(HaPolicy.decide(view.build())).isEqualTo(FOLLOW);
  }

  @Test
  void aStartingStandbyConfirmsNoCommitBeforeItsWalIsMeasured() {
    var starting = new Instance.Starting(Optional.of(OURS), false);
    var view =
        view(
            starting,
            standbyAt(FORK, TIMELINE - 1).build().lease(),
            new HaView.GuardianDeadline.None());
    view.fenceState = HaView.FenceState.CLOSED;
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.Follow(OTHER, false, "b is the leader"));
  }

  @Test
  void aStandbyThatRefusesItsAgentGetsWalAndConfirmsNoCommit() {
    var view =
        view(
            new Instance.Unresponsive(Optional.of(OURS), false, Duration.ofHours(1)),
            standbyAt(FORK, TIMELINE - 1).build().lease(),
            new HaView.GuardianDeadline.None());
    view.fenceState = HaView.FenceState.CLOSED;
    assertThat(HaPolicy.decide(view.build()))
        .isEqualTo(new Decision.Follow(OTHER, false, "b is the leader"));
    view.fenceState = HaView.FenceState.OPEN;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aFencedStandbyIsMeasuredBeforeItFollows() {
    var view = standbyAt(FORK, TIMELINE - 1);
    view.fenceState = HaView.FenceState.CLOSED;
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
  }

  @Test
  void afterASwitchoverNoStandbyIsAheadOfTheLeaderSoNoneIsMeasured() {
    var record = synchronous();
    var entry = record.history().getLast();
    var inherited =
        new HistoryEntry(
            entry.term(),
            entry.timeline(),
            entry.fork(),
            entry.leader(),
            entry.at(),
            entry.reason(),
            entry.parent(),
            Optional.of(entry.fork()),
            Optional.empty());
    var theirs = new LeaseView.Theirs(OTHER, record.withHistory(List.of(entry, inherited)));
    for (var timeline : List.of(TIMELINE - 1, TIMELINE - 2)) {
      var instance = streamingFrom(FORMER, FORK, timeline);
      var decision =
          HaPolicy.decide(view(instance, theirs, new HaView.GuardianDeadline.None()).build());
      assertThat(decision)
          .as("timeline %d", timeline)
          .isInstanceOf(timeline == TIMELINE - 1 ? Decision.Follow.class : Decision.Fence.class);
    }
  }

  @Test
  void aStandbyThatWasJustRepointedIsNotFencedAgain() {
    assertThat(HaPolicy.decide(standbyAt(FORK, TIMELINE - 1).resting(Operation.FOLLOW).build()))
        .isInstanceOf(Decision.Stay.class);
  }

  @Test
  void aStandbyFollowsTheSuccessorBeforeASwitchoverAndReturnsIfThatFails() {
    var theirs = new LeaseView.Theirs(OTHER, synchronous());
    var behindLeader =
        view(streamingFrom(OTHER, FORK, TIMELINE), theirs, new HaView.GuardianDeadline.None());
    behindLeader.early = Optional.of(FORMER);
    assertThat(HaPolicy.decide(behindLeader.build()))
        .isEqualTo(new Decision.Follow(FORMER, "c is about to become the leader"));
    var behindSuccessor = standbyAt(FORK, TIMELINE);
    behindSuccessor.early = Optional.of(FORMER);
    assertThat(HaPolicy.decide(behindSuccessor.build()))
        .isEqualTo(new Decision.Stay("following c, which is about to become the leader"));
    behindSuccessor.early = Optional.empty();
    assertThat(HaPolicy.decide(behindSuccessor.build())).isEqualTo(FOLLOW);
  }

  @Test
  void aStandbyOnAnEarlierTimelineFollowsOnlyTheLeader() {
    var view = standbyAt(FORK, TIMELINE - 1);
    view.early = Optional.of(FORMER);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Fence.class);
  }

  @Test
  void aStoppedStandbyStartsWithoutASourceUntilItsEndOfWalIsKnown() {
    var alone = Optional.<NodeId>empty();
    assertThat(stopped(TIMELINE - 1, Instance.Shutdown.STANDBY, Rejoin.FOLLOW))
        .isInstanceOfSatisfying(
            Decision.StartStandby.class, it -> assertThat(it.upstream()).isEqualTo(alone));
    assertThat(stopped(TIMELINE - 1, Instance.Shutdown.STANDBY, Rejoin.REWIND))
        .isInstanceOf(Decision.Rewind.class);
    var follows = new Decision.StartStandby(Optional.of(OTHER), "b is the leader");
    assertThat(stopped(TIMELINE - 1, Instance.Shutdown.PRIMARY_CLEAN, Rejoin.FOLLOW))
        .as("pg_rewind has read its end")
        .isEqualTo(follows);
    assertThat(stopped(TIMELINE, Instance.Shutdown.STANDBY, Rejoin.FOLLOW)).isEqualTo(follows);
  }

  @Test
  void aStandbyWhoseNextWalIsGoneIsReinitializedEvenOnTheLeadersTimeline() {
    var alone =
        standby(
            OURS, new Position(TIMELINE, new Lsn(FORK)), Optional.of(OTHER), Duration.ofMinutes(1));
    var view =
        view(alone, new LeaseView.Theirs(OTHER, synchronous()), new HaView.GuardianDeadline.None());
    view.rejoin = Optional.of(Rejoin.CLONE);
    assertThat(HaPolicy.decide(view.build())).isInstanceOf(Decision.Stop.class);
    assertThat(stopped(TIMELINE, Instance.Shutdown.STANDBY, Rejoin.CLONE))
        .isInstanceOf(Decision.Clone.class);
  }

  private static Decision stopped(int timeline, Instance.Shutdown history, Rejoin judged) {
    var view =
        view(
            new Instance.Stopped(OURS, timeline, history),
            new LeaseView.Theirs(OTHER, synchronous()),
            new HaView.GuardianDeadline.None());
    view.rejoin = Optional.of(judged);
    return HaPolicy.decide(view.build());
  }

  private static ViewBuilder fencedAt(long lsn, int timeline) {
    var view = standbyAt(lsn, timeline);
    view.fenceState = HaView.FenceState.MEASURED;
    return view;
  }

  private static ViewBuilder standbyAt(long lsn, int timeline) {
    return view(
        streamingFrom(FORMER, lsn, timeline),
        new LeaseView.Theirs(OTHER, synchronous()),
        new HaView.GuardianDeadline.None());
  }

  private static Instance.Standby streamingFrom(NodeId upstream, long lsn, int timeline) {
    return standby(
        OURS, new Position(timeline, new Lsn(lsn)), Optional.of(upstream), Duration.ZERO);
  }

  private static ClusterRecord synchronous() {
    var entry =
        new HistoryEntry(
            5,
            TIMELINE,
            new Lsn(FORK),
            OTHER,
            Optional.empty(),
            "the leader is lost",
            Optional.of(TIMELINE - 1));
    return record(Optional.of(OURS))
        .withHistory(List.of(entry))
        .withSync(
            Optional.of(new SyncSet(Set.of(new Incarnation(OTHER, 1), new Incarnation(ME, 1)), 2)));
  }
}
