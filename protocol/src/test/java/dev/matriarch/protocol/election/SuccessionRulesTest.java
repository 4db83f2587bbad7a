package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.nothing;
import static dev.matriarch.protocol.election.Bench.opinion;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.set;
import static dev.matriarch.protocol.election.Bench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The order in which members campaign after the leader has stepped down. */
class SuccessionRulesTest {
  private static final ElectionTiming TIMING = ElectionTiming.FAST;
  private static final long OLD_LEADERS_TURN_MS = TIMING.rankStep().multipliedBy(4).toMillis();
  private static final long OTHERS_TURN_MS = TIMING.roundTimeout().multipliedBy(2).toMillis();

  @Test
  void aSuccessorWithAllWalCampaignsAtOnce() {
    var node = Bench.following(B).hears(beatAt(100)).hears(release(A, 100));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.sent(C, ElectionMessage.Release.class))
        .as("c may not have heard of it, and would refuse")
        .containsExactly(release(A, 100));
  }

  @Test
  void aSuccessorThatLacksWalCampaignsOnceItHasCaughtUp() {
    var node = Bench.following(B).hears(beatAt(90)).hears(release(A, 101));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.reports(standby(100));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.reports(standby(101));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aSuccessorThatCatchesUpTooLateWaitsLikeTheOthers() {
    var node = Bench.following(B).hears(beatAt(100)).hears(release(A, 101));
    node.ticksAfter(TIMING.rankStep().toMillis());
    node.reports(standby(102));
    assertThat(node.state.role()).as("too late").isInstanceOf(ElectionRole.Idle.class);
    node.ticksAfter(OTHERS_TURN_MS - TIMING.rankStep().toMillis() - 1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.ticksAfter(1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aReleaseWithoutAPositionUsesThatOfTheLastHeartbeat() {
    var word =
        new ElectionMessage.Release(
            ballot(5, B), Optional.of(A), Optional.empty(), Optional.empty(), Optional.empty());
    var lacks = Bench.following(B).hears(beatAt(101)).hears(word);
    assertThat(lacks.state.role()).isInstanceOf(ElectionRole.Idle.class);
    var has = Bench.following(B).hears(beatAt(100)).hears(word);
    assertThat(has.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void inSynchronousModeTheSuccessorCampaignsWhateverItsKnownPosition() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(release(A, 500));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.sent(C, ElectionMessage.Prepare.class)).hasSize(1);
  }

  @Test
  void aSuccessorWithASlowFenceKeepsCampaigningForTwoRounds() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(release(A, 500));
    node.ticksAfter(TIMING.roundTimeout().multipliedBy(2).toMillis() - 1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    node.ticksAfter(1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void inSynchronousModeTheSuccessorWinsOnlyWithAllWalOfTheFencedMembers() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(release(A, 500));
    var mine = node.ballot();
    node.reports(held(100, Optional.of(mine))).hears(fenced(mine, B, 500));
    assertThat(node.state.role())
        .as("b holds more, and goes first")
        .isInstanceOf(ElectionRole.Idle.class);
    var other = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(release(A, 500));
    other.reports(held(500, Optional.of(other.ballot()))).hears(fenced(other.ballot(), B, 500));
    assertThat(other.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void theReleaseNamesTheLastChosenRecord() {
    var node = Bench.leading();
    var chosen = node.leader().chosen().version();
    handsOver(node, Optional.empty());
    assertThat(node.sent(C, ElectionMessage.Release.class).getFirst().last()).contains(chosen);
  }

  @Test
  void theReleaseNamesNoRecordWhileAChangeIsPending() {
    var node = Bench.leading();
    node.takes(
        new ElectionInput.Propose(node.now, 1, new RecordChange.Configure(Map.of("n", 1), 9_000)));
    assertThat(node.leader().proposal()).isPresent();
    handsOver(node, Optional.empty());
    assertThat(node.sent(C, ElectionMessage.Release.class).getFirst().last()).isEmpty();
  }

  /**
   * A candidate may win the same term with promises, without having heard of the successor's
   * record.
   */
  @Test
  void aSuccessorsBallotRanksBelowEveryOtherBallotOfItsTerm() {
    assertThat(ballot(6, A).isAbove(ballot(6, C).asSuccessorOf(B))).isTrue();
    assertThat(ballot(6, C).asSuccessorOf(B).isAbove(ballot(5, C))).isTrue();
  }

  @Test
  void theSuccessorLeadsOnceAMajorityHasStoredItsRecord() {
    var node = Bench.following(B).hears(beatAt(100)).hears(leaving(100));
    assertThat(node.sent(C, ElectionMessage.Prepare.class)).isEmpty();
    var inherited = node.sent(C, ElectionMessage.Inherit.class).getFirst().value();
    assertThat(inherited.version()).isEqualTo(new Version(ballot(6, A).asSuccessorOf(B), 1));
    assertThat(inherited.record().timeline()).isEqualTo(4);
    assertThat(inherited.record().history().getLast().fork()).isEqualTo(new Lsn(100));
    node.hears(new ElectionMessage.Accepted(C, Bench.store(C), inherited.version()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Leading.class);
  }

  @Test
  void inSynchronousModeTheSuccessorNeedsNoFenceOnceItHoldsAllWal() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(leaving(500));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(isHeir(node)).isTrue();
    node.reports(held(499, Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.reports(held(500, Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
    assertThat(node.orders().fenceFor()).isEmpty();
    assertThat(isHeir(node)).isFalse();
  }

  @Test
  void aSuccessorThatLosesInheritedWalNoLongerCountsAsACopy() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(leaving(500));
    node.reports(held(500, Optional.empty()));
    var incarnation = node.state.voter().incarnation();
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);

    node.reports(held(450, Optional.empty()));

    assertThat(node.state.voter().incarnation()).isNotEqualTo(incarnation);
  }

  @Test
  void aSuccessorWithoutAllWalIsFencedAndCampaignsNormally() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(500)).hears(leaving(500));
    node.reports(held(499, Optional.empty())).ticksAfter(TIMING.rankStep().toMillis());
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.orders().fenceFor()).contains(node.ballot());
  }

  @Test
  void aTermThatOthersHaveUsedMeanwhileIsNotInherited() {
    var node = Bench.following(B).hears(beatAt(100)).hears(new ElectionMessage.PreVote(C, 1, 6));
    node.hears(leaving(100));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.ballot()).isEqualTo(ballot(7, A));
  }

  @Test
  void aRecordThatTheSuccessorLacksIsNotInherited() {
    var newer = new Version(ballot(5, B), 2);
    var node = Bench.following(B).hears(beatAt(100)).hears(leaving(100, newer));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aSuccessorWithoutAMajorityFallsBackToAnElection() {
    var node = Bench.following(B).hears(beatAt(100)).hears(leaving(100));
    node.ticksAfter(TIMING.resend().toMillis());
    assertThat(node.sent(C, ElectionMessage.Inherit.class)).as("the voters may be slow").hasSize(1);
    node.ticksAfter(TIMING.roundTimeout().toMillis());
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.ballot()).isEqualTo(ballot(7, A));
  }

  private static boolean isHeir(Bench node) {
    return node.machine.view(node.state, node.now).successorAwaitsWal();
  }

  /** The message by which b, whose WAL ends at {@code upTo}, releases its lease to a. */
  private static ElectionMessage.Release leaving(long upTo) {
    return leaving(upTo, new Version(ballot(5, B), 1));
  }

  private static ElectionMessage.Release leaving(long upTo, Version last) {
    var it = release(A, upTo);
    return new ElectionMessage.Release(
        it.ballot(),
        it.successor(),
        it.upTo(),
        it.because(),
        it.occasion(),
        it.stopMs(),
        Optional.of(last));
  }

  @Test
  void theOthersGiveTheSuccessorAndTheOldLeaderTheirTime() {
    var node = Bench.following(B).hears(beatAt(100)).hears(release(C, 100));
    node.ticksAfter(OTHERS_TURN_MS - 1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.ticksAfter(1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aVoterStartsAPreVoteWithoutExtraDelayIfTheNewLeaderIsLost() {
    var node = Bench.synchronous(set(2, A, B, C)).hears(beatAt(100)).hears(release(C, 100));
    var ballot = ballot(6, C);
    node.hears(new ElectionMessage.Prepare(ballot, Optional.empty(), true));
    node.reports(held(100, Optional.of(ballot)));
    var chosen = node.state.voter().record().orElseThrow();
    var record = Bench.record(6, C, 4).withSync(chosen.sync());
    node.hears(new ElectionMessage.Accept(Bench.value(ballot, 1, record)));
    node.hears(
        new ElectionMessage.Beat(
            C, new Version(ballot, 1), 1, Bench.TTL_MS, Optional.empty(), false));
    node.ticksAfter(TIMING.suspicion().toMillis());
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void withoutASuccessorMembersWaitOnlyOneStep() {
    var word =
        new ElectionMessage.Release(
            ballot(5, B), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    var node =
        Bench.following(B).hears(beatAt(100)).hears(word).ticksAfter(TIMING.rankStep().toMillis());
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void afterAFailureTheSuccessorGetsOnlyAShortHeadStart() {
    var word =
        new ElectionMessage.Release(
            ballot(5, B),
            Optional.of(C),
            at(3, 100),
            Optional.of("the disk hangs"),
            Optional.empty());
    var node = Bench.following(B).hears(beatAt(100)).hears(word);
    node.ticksAfter(TIMING.rankStep().toMillis() - 1);
    assertThat(node.state.role()).as("c has a head start").isInstanceOf(ElectionRole.Idle.class);
    node.ticksAfter(1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
    var old = Bench.leading();
    handsOver(old, Optional.of("the disk hangs"));
    old.reports(Bench.local(Optional.empty(), at(4, 200))).ticksAfter(OTHERS_TURN_MS);
    assertThat(old.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void afterAReleaseMembersAnswerAPreVoteThatTheLeaderIsLost() {
    var node = Bench.following(B).hears(beatAt(100)).hears(release(C, 100));
    node.hears(new ElectionMessage.PreVote(B, 7, 5));
    assertThat(node.sent(B, ElectionMessage.Opinion.class))
        .singleElement()
        .satisfies(it -> assertThat(it.lost()).isTrue());
  }

  @Test
  void aNewLeaderEndsTheSuccession() {
    var node = Bench.following(B).hears(beatAt(100)).hears(release(C, 100));
    node.hears(new ElectionMessage.Accept(Bench.value(ballot(6, C), 1, Bench.record(6, C, 4))));
    assertThat(node.state.leaderContact().succession()).isEmpty();
  }

  @Test
  void aPromiseToTheSuccessorDelaysAMembersOwnCampaign() {
    var old = oldLeader();
    old.ticksAfter(OLD_LEADERS_TURN_MS - 100);
    old.hears(new ElectionMessage.Prepare(ballot(9, C), Optional.empty(), false));
    assertThat(old.state.role())
        .isEqualTo(new ElectionRole.Idle(old.now.plus(TIMING.roundTimeout().multipliedBy(2))));
    var other = Bench.following(B).hears(beatAt(100)).hears(release(C, 100));
    other.hears(new ElectionMessage.Prepare(ballot(9, C), Optional.empty(), false));
    assertThat(other.state.role())
        .isEqualTo(new ElectionRole.Idle(other.now.plus(TIMING.roundTimeout().multipliedBy(3))));
  }

  @Test
  void theOldLeaderCampaignsOnceTheSuccessorsTimeIsUp() {
    var node = oldLeader();
    node.ticksAfter(OLD_LEADERS_TURN_MS - 1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.ticksAfter(1);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void theOldLeaderWaitsOnlyForAMemberWithMoreWal() {
    var preferred = new Candidacy(B, true, Optional.of(true), false, at(4, 200), 9, false);
    var node = oldLeader().ticksAfter(OLD_LEADERS_TURN_MS);
    answer(node, preferred);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    var ahead = new Candidacy(B, true, Optional.of(true), false, at(4, 201), 1, false);
    var other = oldLeader().ticksAfter(OLD_LEADERS_TURN_MS);
    answer(other, ahead);
    assertThat(other.state.role()).isInstanceOf(ElectionRole.Waiting.class);
  }

  @Test
  void theOldLeaderCampaignsBeforeTheOthers() {
    assertThat(OLD_LEADERS_TURN_MS + TIMING.roundTimeout().toMillis()).isLessThan(OTHERS_TURN_MS);
  }

  /** The former leader of timeline 4, which has stepped down for c and now runs as a standby. */
  private static Bench oldLeader() {
    var node = Bench.leading();
    handsOver(node, Optional.empty());
    return node.reports(Bench.local(Optional.empty(), at(4, 200)));
  }

  private static void handsOver(Bench node, Optional<String> because) {
    node.reports(Bench.local(Optional.empty(), Optional.empty()));
    node.takes(
        new ElectionInput.StepDown(
            node.now,
            Optional.of(C),
            at(4, 200),
            because,
            Optional.empty(),
            Optional.empty(),
            Duration.ZERO));
  }

  private static void answer(Bench node, Candidacy ofB) {
    var round = ((ElectionRole.PreVoting) node.state.role()).round();
    node.hears(opinion(B, round, true, ofB));
    node.hears(opinion(C, round, true, nothing(C)));
  }

  private static ElectionMessage.Promise fenced(Ballot ballot, NodeId from, long lsn) {
    var it = promise(from, ballot, Optional.empty());
    return new ElectionMessage.Promise(
        it.from(),
        it.store(),
        it.ballot(),
        it.incarnation(),
        it.accepted(),
        at(3, lsn),
        it.able(),
        it.fenced());
  }

  private static ElectionMessage.Beat beatAt(long lsn) {
    return new ElectionMessage.Beat(B, new Version(ballot(5, B), 1), 1, 2_000, at(3, lsn), true);
  }

  private static ElectionMessage.Release release(NodeId successor, long upTo) {
    return new ElectionMessage.Release(
        ballot(5, B), Optional.of(successor), at(3, upTo), Optional.empty(), Optional.empty());
  }

  private static Optional<Position> at(int timeline, long lsn) {
    return Optional.of(new Position(timeline, new Lsn(lsn)));
  }
}
