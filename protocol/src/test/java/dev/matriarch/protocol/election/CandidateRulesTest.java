package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.beat;
import static dev.matriarch.protocol.election.Bench.opinion;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.standby;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CandidateRulesTest {
  private final Bench node = Bench.following(B);

  @Test
  void aNodeThatAloneHasLostTheLeaderStartsNoElection() {
    node.ticksAfter(100);
    var round = ((ElectionRole.PreVoting) node.state.role()).round();
    node.hears(opinion(B, round, false, able(B, 100, 1)));
    node.hears(opinion(C, round, false, able(C, 100, 1)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(node.state.voter().promised()).isEqualTo(ballot(5, B));
  }

  @Test
  void aReplyToAnEarlierPreVoteDoesNotCount() {
    node.ticksAfter(100);
    var round = ((ElectionRole.PreVoting) node.state.role()).round();
    node.hears(opinion(C, round - 1, true, Bench.nothing(C)));
    assertThat(((ElectionRole.PreVoting) node.state.role()).replies()).containsOnlyKeys(A);
  }

  @Test
  void aNodeWithLessWalWaitsOneStepForEachBetterCandidate() {
    assertThat(waitsFor(able(C, 101, 1))).isEqualTo(ElectionTiming.FAST.rankStep());
    assertThat(waitsFor(able(C, 99, 9))).isZero();
  }

  @Test
  void withEqualWalTheHigherPriorityGoesFirst() {
    assertThat(waitsFor(able(C, 100, 2))).isEqualTo(ElectionTiming.FAST.rankStep());
    assertThat(waitsFor(able(C, 100, 1))).as("the name decides").isZero();
  }

  @Test
  void theLeadersSiteGoesBeforeThePriority() {
    var local = new Candidacy(C, true, Optional.of(true), false, at(3, 100), 1, true, true, false);
    assertThat(local.outranks(able(B, 100, 9))).isTrue();
    assertThat(local.outranks(receiving(able(B, 101, 9)))).isTrue();
    assertThat(local.outranks(able(B, 101, 1))).isFalse();
  }

  @Test
  void positionsThatGrowAreNotCompared() {
    var step = ElectionTiming.FAST.rankStep();
    var ahead = receiving(able(C, 500, 1));
    assertThat(waitsFor(ahead)).as("here nothing comes in any more").isEqualTo(step);
    assertThat(waitsFor(ahead, receiving(standby(100)))).as("the name decides").isZero();
    assertThat(waitsFor(able(C, 500, 1), receiving(standby(100)))).isEqualTo(step);
    var behind = receiving(able(C, 9, 2));
    assertThat(waitsFor(behind, receiving(standby(100)))).as("the priority").isEqualTo(step);
  }

  @Test
  void anIneligibleMemberIsNotWaitedFor() {
    var witness = new Candidacy(C, false, Optional.of(false), false, at(3, 500), 9, false);
    assertThat(waitsFor(witness)).isZero();
  }

  @Test
  void theAnswerOfTheLostLeaderIsNotWaitedForOnceTheOthersHaveLostIt() {
    node.ticksAfter(100);
    var round = ((ElectionRole.PreVoting) node.state.role()).round();
    node.hears(Bench.opinion(A, round, true, Bench.nothing(A)));
    assertThat(node.state.role()).as("no majority").isInstanceOf(ElectionRole.PreVoting.class);
    node.hears(Bench.opinion(C, round, true, Bench.nothing(C)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void theSuccessorCampaignsAtOnceWithoutAPreVote() {
    node.hears(beat(ballot(5, B), 1));
    node.hears(
            new ElectionMessage.Release(
                ballot(5, B), Optional.of(A), Optional.empty(), Optional.empty(), Optional.empty()))
        .ticksAfter(200);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.sent(C, ElectionMessage.Prepare.class)).hasSize(1);
  }

  @Test
  void theHistoryNamesTheFailureThatMadeTheLeaderStepDown() {
    handsOver(Optional.of("no commit"), Optional.of("on an occasion"));
    assertStandsFor("the leader handed over: no commit");
  }

  @Test
  void theHistoryNamesThePlannedReasonIfThereWasNoFailure() {
    handsOver(Optional.empty(), Optional.of("an operator asked for it"));
    assertStandsFor("the leader handed over: an operator asked for it");
  }

  private void handsOver(Optional<String> because, Optional<String> occasion) {
    node.hears(beat(ballot(5, B), 1));
    node.hears(
            new ElectionMessage.Release(
                ballot(5, B), Optional.of(A), Optional.empty(), because, occasion))
        .ticksAfter(200);
  }

  private void assertStandsFor(String reason) {
    assertThat(node.state.role())
        .isInstanceOfSatisfying(
            ElectionRole.Preparing.class,
            it -> assertThat(it.purpose()).isEqualTo(ElectionRole.Purpose.Lead.because(reason)));
  }

  @Test
  void withoutAMajorityOfPromisesNothingIsProposed() {
    node.stands();
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    node.hears(
        new ElectionMessage.Promise(
            C,
            new StoreId("a new one"),
            node.ballot(),
            new Incarnation(C, 2),
            Optional.empty(),
            Optional.empty(),
            true,
            true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void theNewestRecordAmongThePromisesIsAdoptedAndItsTimelineFollowed() {
    var newest = value(ballot(6, C), 2, record(6, C, 7).withConfig(Map.of("n", 1), 2_000));
    node.stands().hears(promise(B, node.ballot(), Optional.of(newest)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
    var proposed = node.state.voter().record().orElseThrow();
    assertThat(proposed.timeline()).isEqualTo(8);
    assertThat(proposed.config()).isEqualTo(Map.of("n", 1));
    assertThat(proposed.ttlMs()).isEqualTo(2_000);
    assertThat(proposed.leader()).contains(A);
    assertThat(proposed.history().getLast().fork()).isEqualTo(new Lsn(100));
  }

  @Test
  void anOutdatedLocalRecordDoesNotKeepANodeFromCampaigning() {
    node.reports(Bench.local(Optional.empty(), at(4, 500))).stands();
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    var newer = value(ballot(6, B), 1, record(6, B, 4));
    node.hears(promise(C, node.ballot(), Optional.of(newer)));
    assertThat(node.state.voter().record().orElseThrow().timeline()).isEqualTo(5);
  }

  @Test
  void aCandidateThatLearnsOfItsRemovalYieldsToARemainingMember() {
    var list =
        new MemberList(
            1,
            new TreeMap<>(Map.of(B, new Endpoint("b", 7400), C, new Endpoint("c", 7400))),
            new TreeMap<>(Map.of(A, List.of(new Endpoint("a", 7400)))));
    var removal =
        value(ballot(5, B), 9, new RecordChange.SetMember(A, list, 0).apply(record(5, B, 3)));

    node.stands().hears(promise(B, node.ballot(), Optional.of(removal)));
    node.hears(
        new ElectionMessage.Promise(
            C,
            Bench.store(C),
            node.ballot(),
            new Incarnation(C, 1),
            Optional.empty(),
            node.state.local().position(),
            true,
            true));

    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(node.sent(C, ElectionMessage.Yield.class)).hasSize(1);
  }

  @Test
  void aNodeOnATimelineThatNoRecordAssignedDoesNotWin() {
    node.reports(Bench.local(Optional.empty(), at(9, 500))).stands();
    node.hears(promise(C, node.ballot(), Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aCandidateThatLagsMoreThanAllowedYields() {
    node.stands();
    node.hears(
        new ElectionMessage.Promise(
            C,
            Bench.store(C),
            node.ballot(),
            new Incarnation(C, 1),
            Optional.empty(),
            at(3, 1_101),
            true,
            true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(node.sent(C, ElectionMessage.Yield.class)).hasSize(1);
  }

  @Test
  void aNodeThatLagsTooFarBehindTheLostLeaderStartsNoPreVote() {
    node.hears(
        new ElectionMessage.Beat(
            B, new Version(ballot(5, B), 1), 1, Bench.TTL_MS, at(3, 1_101), true));
    node.ticksAfter(Bench.TTL_MS).ticksAfter(5_000);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aReelectedPrimaryKeepsItsTimeline() {
    var incumbent = Bench.following(A).reports(Bench.primary(3)).ticksAfter(100);
    assertThat(incumbent.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    incumbent.hears(promise(C, incumbent.ballot(), Optional.empty()));
    assertThat(incumbent.state.voter().record().orElseThrow().timeline()).isEqualTo(3);
  }

  @Test
  void aSupersededPrimaryAbandonsItsReelection() {
    for (var founded : List.of(true, false)) {
      var incumbent = Bench.following(A).reports(Bench.primary(3)).ticksAfter(100);
      var identifier = founded ? Optional.of(Bench.SYSTEM) : Optional.<String>empty();
      var other = withIdentifier(record(5, C, 4), identifier);
      incumbent.hears(promise(C, incumbent.ballot(), Optional.of(value(ballot(5, C), 1, other))));
      assertThat(incumbent.state.role()).isInstanceOf(ElectionRole.Idle.class);
      assertThat(incumbent.view()).isInstanceOf(LeaseView.Vacant.class);
    }
  }

  @Test
  void aHigherBallotEndsACandidacyAndTheNextOneUsesAHigherTerm() {
    node.stands();
    var before = node.ballot();
    node.hears(new ElectionMessage.Refused(C, before, before.term() + 3, 0));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.stands();
    assertThat(node.ballot().term()).isEqualTo(before.term() + 4);
  }

  @Test
  void aCandidateRetriesOnceAVotersGrantHasExpired() {
    node.stands();
    var ballot = node.ballot();
    node.hears(new ElectionMessage.Refused(C, ballot, ballot.term(), 300)).ticksAfter(299);
    assertThat(node.sent(C, ElectionMessage.Prepare.class)).isEmpty();
    node.ticksAfter(1);
    assertThat(node.sent(C, ElectionMessage.Prepare.class)).hasSize(1);
  }

  @Test
  void aCaretakerChangesTheConfigurationAndElectsNoLeader() {
    var change = new RecordChange.Configure(Map.of("n", 1), 2_000);
    node.takes(new ElectionInput.Propose(node.now.plusSeconds(30), 7, change));
    node.now = node.now.plusSeconds(30);
    node.hears(promise(C, node.ballot(), Optional.empty()));
    var version = new Version(node.ballot(), 1);
    node.hears(new ElectionMessage.Accepted(C, Bench.store(C), version));
    assertThat(node.decided())
        .containsExactly(new ElectionEffect.Decided(7, new ElectionEffect.Verdict.Chosen(version)));
    var record = node.state.voter().record().orElseThrow();
    assertThat(record.leader()).isEmpty();
    assertThat(record.elected()).contains(B);
    assertThat(record.config()).isEqualTo(Map.of("n", 1));
    assertThat(node.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void aCaretakerDoesNotRecordASystemIdentifier() {
    node.takes(
        new ElectionInput.Propose(node.now.plusSeconds(30), 7, new RecordChange.Identify("x")));

    assertThat(node.decided())
        .containsExactly(
            new ElectionEffect.Decided(
                7,
                new ElectionEffect.Verdict.Refused(
                    "this change requires a leader, and the cluster has none")));
  }

  @Test
  void aFollowerRefusesAChangeWhileItHearsItsLeader() {
    node.hears(beat(ballot(5, B), 1));
    node.takes(new ElectionInput.Propose(node.now, 7, new RecordChange.Identify("x")));
    assertThat(node.decided())
        .singleElement()
        .satisfies(
            it -> assertThat(it.verdict()).isInstanceOf(ElectionEffect.Verdict.Refused.class));
  }

  private Duration waitsFor(Candidacy other) {
    return waitsFor(other, standby(100));
  }

  private static Duration waitsFor(Candidacy other, LocalPostgres local) {
    var bench = Bench.following(B).reports(local).ticksAfter(100);
    var round = ((ElectionRole.PreVoting) bench.state.role()).round();
    bench.hears(opinion(B, round, true, Bench.nothing(B)));
    bench.hears(opinion(C, round, true, other));
    return bench.state.role() instanceof ElectionRole.Waiting(var until, _)
        ? until.minus(bench.now)
        : Duration.ZERO;
  }

  /** The same standby while it receives WAL. */
  private static LocalPostgres receiving(LocalPostgres it) {
    return Bench.with(
        it,
        new LocalPostgres.Replication(
            Optional.of(1L), Optional.empty(), Optional.empty(), true, Set.of(), Optional.empty()));
  }

  private static Candidacy receiving(Candidacy it) {
    return new Candidacy(
        it.node(), it.able(), it.hasData(), it.primary(), it.position(), it.priority(), true);
  }

  private static Candidacy able(NodeId node, long lsn, int priority) {
    return new Candidacy(node, true, Optional.of(true), false, at(3, lsn), priority, false);
  }

  private static Optional<Position> at(int timeline, long lsn) {
    return Optional.of(new Position(timeline, new Lsn(lsn)));
  }

  private static ClusterRecord withIdentifier(ClusterRecord it, Optional<String> identifier) {
    return new ClusterRecord(
        it.term(),
        it.leader(),
        it.elected(),
        it.timeline(),
        it.voters(),
        it.outgoing(),
        it.sync(),
        it.history(),
        it.ttlMs(),
        identifier,
        it.config());
  }
}
