package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.TTL_MS;
import static dev.matriarch.protocol.election.Bench.granted;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.store;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.Voter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LeaderRulesTest {
  private static final StoreId NEW_STORE = new StoreId("a new one");

  private final Bench leader = Bench.leading();

  @Test
  void theLeaseCountsFromTheSendTimeAndIsShorterByTheDrift() {
    var beat = beats();
    var sentAt = leader.now;
    leader.now = leader.now.plusMillis(300);
    leader.hears(granted(B, store(B), beat.version(), beat.number()));
    assertThat(leader.leader().lease().until()).isEqualTo(sentAt.plusMillis(TTL_MS * 99 / 100));
  }

  /**
   * Voters that still receive its heartbeats must not keep extending a lease that it is about to
   * lose.
   */
  @Test
  void aLeaderWithUnansweredHeartbeatsRequestsNoLeaseUntilAVoterReplies() {
    renewed();
    var until = leader.leader().lease().until();
    assertThat(LongStream.range(0, 5).map(_ -> beats().ttlMs()))
        .containsExactly(TTL_MS, TTL_MS, TTL_MS, 0L, 0L);
    renewed();
    assertThat(leader.leader().lease().until()).as("nothing was asked for").isEqualTo(until);
    assertThat(leader.sent(B, ElectionMessage.Beat.class))
        .as("at once")
        .singleElement()
        .satisfies(it -> assertThat(it.ttlMs()).isEqualTo(TTL_MS));
  }

  @Test
  void aReplyFromAStoreIdWithoutAVoteRenewsNothing() {
    var before = leader.leader().lease();
    var beat = beats();
    leader.hears(granted(C, NEW_STORE, beat.version(), beat.number()));
    assertThat(leader.leader().lease()).isEqualTo(before);
  }

  @Test
  void aHeartbeatIsSentAsSoonAsThePromotionCompletes() {
    var bench = Bench.following(A).reports(Bench.standby(100)).stands();
    bench.hears(promise(B, bench.ballot(), Optional.empty()));
    bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(bench.ballot(), 1)));
    bench.ticksAfter(0);
    assertThat(bench.sent(B, ElectionMessage.Beat.class)).as("the first one").hasSize(1);
    bench.reports(Bench.local(Optional.of(4), Bench.standby(100).position()));
    assertThat(bench.sent(B, ElectionMessage.Beat.class)).as("it is being promoted").isEmpty();
    bench.reports(Bench.primary(4));
    assertThat(bench.sent(B, ElectionMessage.Beat.class)).hasSize(1);
    bench.reports(Bench.primary(4));
    assertThat(bench.sent(B, ElectionMessage.Beat.class)).as("nothing new").isEmpty();
  }

  @Test
  void aLeaderWhoseLeaseHasEndedNoLongerLeads() {
    leader.ticksAfter(TTL_MS * 99 / 100);
    assertThat(leader.state.role()).isNotInstanceOf(ElectionRole.Leading.class);
    assertThat(leader.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void aVoterWithAHigherPromiseCausesAReelectionThatKeepsTheLease() {
    for (var term : new long[] {leader.ballot().term() + 1, leader.ballot().term()}) {
      var bench = Bench.leading();
      var until = bench.leader().lease().until();
      bench.hears(new ElectionMessage.Refused(C, bench.ballot(), term, 0));
      assertThat(bench.sent(C, ElectionMessage.Prepare.class)).hasSize(1);
      assertThat(bench.ballot().term()).isGreaterThan(term);
      assertThat(bench.view())
          .isInstanceOfSatisfying(
              LeaseView.Mine.class, it -> assertThat(it.until()).isEqualTo(until));
      bench.hears(promise(B, bench.ballot(), Optional.empty()));
      bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(bench.ballot(), 1)));
      assertThat(bench.leader().chosen().record().timeline()).isEqualTo(4);
    }
  }

  /**
   * When two candidates collide, the loser has promised its own ballot and refuses the winner's
   * heartbeats.
   */
  @Test
  void aPromotionIsNotAbortedForOneVoterWithAHigherPromise() {
    var bench = Bench.following(A).reports(Bench.standby(100)).stands();
    var ballot = bench.ballot();
    bench.hears(promise(B, ballot, Optional.empty()));
    bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(ballot, 1)));
    bench.ticksAfter(0);
    var refused = new ElectionMessage.Refused(C, ballot, ballot.term(), 0);
    bench.hears(refused);
    assertThat(bench.state.role()).isInstanceOf(ElectionRole.Leading.class);
    bench.ticksAfter(100).hears(refused);
    assertThat(bench.ballot().term()).as("nobody else follows either").isEqualTo(ballot.term() + 1);
    var other = Bench.following(A).reports(Bench.standby(100)).stands();
    other.hears(promise(B, ballot, Optional.empty()));
    other.hears(new ElectionMessage.Accepted(B, store(B), new Version(ballot, 1)));
    other.reports(Bench.primary(other.leader().chosen().record().timeline())).hears(refused);
    assertThat(other.ballot().term()).as("it is primary").isEqualTo(ballot.term() + 1);
  }

  /**
   * The others may never adopt a record that was only proposed, and keep using the previous one.
   */
  @Test
  void aLeaderUsesTheChosenRecordDuringItsReelection() {
    var chosen = leader.leader().chosen().record();
    leader.takes(
        new ElectionInput.Propose(
            leader.now, 1, new RecordChange.Configure(Map.of("n", 1), TTL_MS)));
    assertThat(leader.state.voter().record()).isNotEqualTo(Optional.of(chosen));
    leader.hears(new ElectionMessage.Refused(C, leader.ballot(), 99, 0));
    assertThat(leader.view())
        .isInstanceOfSatisfying(
            LeaseView.Mine.class, it -> assertThat(it.record()).isEqualTo(chosen));
  }

  @Test
  void aForcedElectionAnswersAllPendingChanges() {
    leader.takes(
        new ElectionInput.Propose(
            leader.now, 1, new RecordChange.Configure(Map.of("n", 1), TTL_MS)));
    leader.takes(
        new ElectionInput.Propose(
            leader.now, 2, new RecordChange.Configure(Map.of("n", 2), TTL_MS)));
    leader.now = leader.leader().lease().until(); // no tick has noticed the expiry yet
    leader.takes(new ElectionInput.Force(leader.now, "by hand", false));
    assertThat(leader.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(leader.decided())
        .satisfiesExactly(
            it -> assertThat(it.verdict()).isInstanceOf(ElectionEffect.Verdict.Unknown.class),
            it -> assertThat(it.verdict()).isInstanceOf(ElectionEffect.Verdict.Refused.class));
  }

  @Test
  void aTemporarilyRefusedGrantCausesNoReelection() {
    leader.hears(new ElectionMessage.Refused(C, leader.ballot(), 99, 500));
    assertThat(leader.state.role()).isInstanceOf(ElectionRole.Leading.class);
  }

  @Test
  void aMemberWithoutTheRecordGetsIt() {
    var beat = beats();
    leader.hears(granted(C, store(C), Version.NONE, ElectionMessage.Granted.NOT_GRANTED));
    leader.hears(
        new ElectionMessage.Granted(
            C,
            store(C),
            beat.version().ballot(),
            ElectionMessage.Granted.NOT_GRANTED,
            Version.NONE,
            true));
    assertThat(leader.sent(C, ElectionMessage.Accept.class)).hasSize(1);
  }

  @Test
  void aNewStoreIdGetsItsVoteThroughJointConsensus() {
    renewed();
    var beat = beats();
    leader.hears(granted(B, store(B), beat.version(), beat.number()));
    leader.hears(granted(C, NEW_STORE, beat.version(), beat.number()));
    var joint = proposed();
    assertThat(joint.outgoing()).contains(Bench.voters());
    assertThat(joint.voters().contains(new Voter(C, NEW_STORE))).isTrue();
    leader.hears(accepted(B, store(B)));
    assertThat(proposed().outgoing()).isEmpty();
    leader.hears(accepted(C, NEW_STORE));
    assertThat(leader.leader().chosen().record().outgoing()).isEmpty();
    assertThat(leader.leader().proposal()).isEmpty();
  }

  @Test
  void aLateReplyDoesNotGiveANewStoreIdAVote() {
    var old = beats();
    renewed();
    leader.hears(granted(C, NEW_STORE, old.version(), old.number()));
    assertThat(leader.leader().proposal()).isEmpty();
  }

  @Test
  void aChangeWaitsUntilHeartbeatsAreAnsweredAgain() {
    renewed();
    for (var beat = 0; beat < 4; beat++) {
      beats();
    }
    leader.takes(
        new ElectionInput.Propose(
            leader.now, 1, new RecordChange.Configure(Map.of("n", 1), TTL_MS)));
    assertThat(leader.leader().proposal()).isEmpty();
    renewed();
    leader.ticksAfter(10);
    assertThat(proposed().config()).containsEntry("n", 1);
  }

  /**
   * Such a voter could promise another candidate at once, while the lease granted by the others is
   * valid.
   */
  @Test
  void aStoreIdThatHasGrantedNoLeaseGetsNoVote() {
    renewed();
    for (var beat = 0; beat < 3; beat++) {
      beats();
    }
    var empty = beats();
    assertThat(empty.ttlMs()).isZero();
    leader.hears(granted(B, store(B), empty.version(), empty.number()));
    leader.hears(granted(C, NEW_STORE, empty.version(), empty.number()));
    assertThat(leader.leader().proposal()).isEmpty();
    var asking = beats();
    leader.hears(granted(B, store(B), asking.version(), asking.number()));
    leader.hears(granted(C, NEW_STORE, asking.version(), asking.number()));
    assertThat(proposed().outgoing()).isPresent();
  }

  @Test
  void aVoterThatAlwaysRepliesAfterTheMajorityStaysReachable() {
    for (var round = 0; round < 10; round++) {
      var beat = beats();
      leader.hears(granted(B, store(B), beat.version(), beat.number()));
      if (round > 0) {
        assertThat(present()).contains(C);
      }
      leader.hears(granted(C, store(C), beat.version(), beat.number()));
    }
    leader.ticksAfter(ElectionTiming.FAST.suspicion().toMillis() + 1);
    assertThat(present()).containsExactly(A);
  }

  private Set<NodeId> present() {
    return leader.machine.view(leader.state, leader.now).reachableVoters();
  }

  @Test
  void noNewStoreIdGetsAVoteWhileALeaseOfALongerTtlRuns() {
    renewed();
    leader.takes(
        new ElectionInput.Propose(leader.now, 1, new RecordChange.Configure(Map.of(), TTL_MS / 2)));
    leader.hears(accepted(B, store(B)));
    var beat = beats();
    leader.hears(granted(C, NEW_STORE, beat.version(), beat.number()));
    assertThat(leader.leader().proposal()).as("the long lease still runs").isEmpty();
    leader.ticksAfter(TTL_MS / 2);
    renewed();
    var later = beats();
    leader.hears(granted(C, NEW_STORE, later.version(), later.number()));
    assertThat(proposed().outgoing()).isPresent();
  }

  @Test
  void aChangeOfVotersThatWasAdoptedUnfinishedIsFinished() {
    var changing = new RecordChange.AddVoter(new Voter(C, NEW_STORE)).apply(Bench.record(6, B, 4));
    var bench = Bench.following(A).stands();
    var adopted = value(Bench.ballot(5, B), 9, changing);
    bench.hears(promise(B, bench.ballot(), Optional.of(adopted)));
    bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(bench.ballot(), 1)));
    bench.ticksAfter(10);
    assertThat(bench.leader().proposal().orElseThrow().value().record().outgoing()).isEmpty();
  }

  @Test
  void aLongerLeaseIsUsedOnlyOnceItsRecordIsChosen() {
    leader.takes(
        new ElectionInput.Propose(leader.now, 1, new RecordChange.Configure(Map.of(), TTL_MS * 2)));
    assertThat(beats().ttlMs()).isEqualTo(TTL_MS);
    leader.hears(accepted(B, store(B)));
    assertThat(beats().ttlMs()).isEqualTo(TTL_MS * 2);
  }

  @Test
  void changesAreMadeOneAtATimeAndEachIsAnswered() {
    for (var id = 1; id <= 3; id++) {
      var change = new RecordChange.Configure(Map.of("n", Math.min(id, 2)), TTL_MS);
      leader.takes(new ElectionInput.Propose(leader.now, id, change));
    }
    assertThat(leader.leader().queue()).hasSize(2);
    leader.hears(accepted(B, store(B)));
    assertThat(leader.decided()).extracting(ElectionEffect.Decided::id).containsExactly(1L);
    leader.hears(accepted(B, store(B)));
    assertThat(leader.decided())
        .as("the third changes nothing, and is chosen already")
        .extracting(ElectionEffect.Decided::id)
        .containsExactly(2L, 3L);
    assertThat(leader.leader().chosen().record().config()).isEqualTo(Map.of("n", 2));
  }

  @Test
  void aChangeInProgressWhenTheLeaseEndsHasAnUnknownOutcome() {
    leader.takes(new ElectionInput.Propose(leader.now, 1, new RecordChange.Configure(Map.of(), 9)));
    leader.takes(new ElectionInput.Propose(leader.now, 2, new RecordChange.Configure(Map.of(), 8)));
    leader.ticksAfter(TTL_MS);
    assertThat(leader.decided())
        .extracting(it -> it.verdict().getClass().getSimpleName())
        .containsExactly("Unknown", "Refused");
  }

  @Test
  void theLeaseIsGivenUpOnlyAfterPostgresqlHasStopped() {
    var end = Optional.of(new Position(4, new Lsn(200)));
    var stepDown =
        new ElectionInput.StepDown(
            leader.now,
            Optional.of(C),
            end,
            Optional.of("sick"),
            Optional.empty(),
            Optional.of(Duration.ofMillis(140)),
            Duration.ZERO);
    leader.takes(stepDown);
    assertThat(leader.state.role()).isInstanceOf(ElectionRole.Leading.class);
    var chosen = leader.leader().chosen().version();
    leader.reports(Bench.local(Optional.empty(), Optional.empty())).takes(stepDown);
    assertThat(leader.sent(B, ElectionMessage.Release.class))
        .singleElement()
        .isEqualTo(
            new ElectionMessage.Release(
                chosen.ballot(),
                Optional.of(C),
                end,
                Optional.of("sick"),
                Optional.empty(),
                Optional.of(140L),
                Optional.of(chosen)));
    assertThat(leader.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  /** The primary may still be running, so no other member may lead before the lease has expired. */
  @Test
  void aLeaderThatResignsLetsItsLeaseExpireWithoutARelease() {
    beats();
    leader.takes(new ElectionInput.Resign(leader.now));
    assertThat(leader.view()).isInstanceOf(LeaseView.Vacant.class);
    assertThat(leader.sent(B, ElectionMessage.Beat.class))
        .singleElement()
        .matches(it -> it.ttlMs() == ElectionMessage.Beat.NO_LEASE && !it.primary());
    for (var tick = 0; tick < 10; tick++) {
      leader.ticksAfter(TTL_MS / 11);
    }
    assertThat(leader.sent(B, ElectionMessage.Release.class)).isEmpty();
    assertThat(leader.sent(B, ElectionMessage.Beat.class)).isEmpty();
    assertThat(leader.sent(B, ElectionMessage.Prepare.class)).isEmpty();
  }

  private ElectionMessage.Beat beats() {
    leader.ticksAfter(100);
    return leader.sent(B, ElectionMessage.Beat.class).getLast();
  }

  private void renewed() {
    var beat = beats();
    leader.hears(granted(B, store(B), beat.version(), beat.number()));
  }

  private ClusterRecord proposed() {
    return leader.leader().proposal().orElseThrow().value().record();
  }

  private ElectionMessage.Accepted accepted(NodeId from, StoreId it) {
    var version = leader.leader().proposal().orElseThrow().value().version();
    return new ElectionMessage.Accepted(from, it, version);
  }

  @Test
  void aVoterWithALongRoundTripIsReachableUntilItsRepliesEnd() {
    var node =
        new Bench(
            Bench.stored(Bench.value(Bench.ballot(5, A), 1, Bench.record(5, A, 3))),
            ElectionTiming.DEFAULT);
    node.reports(Bench.primary(3)).ticksAfter(100);
    var version = new Version(node.ballot(), 1);
    node.hears(Bench.promise(B, node.ballot(), Optional.empty()));
    node.hears(new ElectionMessage.Accepted(B, Bench.store(B), version));
    for (var round = 0; round < 10; round++) {
      var number = node.ticksAfter(400).leader().nextNumber() - 1;
      node.hears(Bench.granted(B, Bench.store(B), version, number));
      node.hears(Bench.granted(C, Bench.store(C), version, number - 3));
    }
    assertThat(node.machine.view(node.state, node.now.plusMillis(400)).reachableVoters())
        .contains(C);
    assertThat(node.machine.view(node.state, node.now.plusMillis(801)).reachableVoters())
        .doesNotContain(C);
  }
}
