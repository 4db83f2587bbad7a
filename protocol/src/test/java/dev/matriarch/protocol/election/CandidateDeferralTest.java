package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.opinion;
import static dev.matriarch.protocol.election.Bench.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Incarnation;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a node defers to another candidate, and for how long. */
class CandidateDeferralTest {
  private final Bench node = Bench.following(B);

  @Test
  void aCandidateYieldsOnceToAnEligibleVoterWithSlightlyMoreWal() {
    node.stands().hears(promise(101, true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.stands().hears(promise(101, true));
    assertThat(node.state.role()).as("it did not win").isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aYieldingCandidateAsksOnlyTheBetterVoterToCampaign() {
    node.stands();
    var ballot = node.ballot();
    node.hears(promise(101, true));
    assertThat(node.sent(C, ElectionMessage.Yield.class))
        .containsExactly(new ElectionMessage.Yield(ballot));
    assertThat(node.sent(B, ElectionMessage.Yield.class)).isEmpty();
  }

  @Test
  void aVoterCampaignsAtOnceWhenItsCandidateYields() {
    node.hears(new ElectionMessage.Prepare(ballot(6, C), Optional.empty(), false));
    assertThat(node.state.role()).as("it rests").isInstanceOf(ElectionRole.Idle.class);
    node.hears(new ElectionMessage.Yield(ballot(6, C)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.ballot().term()).isEqualTo(7);
  }

  @Test
  void aYieldIsIgnoredForAnotherBallotOrOnceThereIsALeader() {
    node.hears(new ElectionMessage.Prepare(ballot(6, C), Optional.empty(), false));
    node.hears(new ElectionMessage.Yield(ballot(5, C)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.hears(new ElectionMessage.Accept(Bench.value(ballot(6, C), 1, Bench.record(6, C, 4))));
    node.hears(new ElectionMessage.Yield(ballot(6, C)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aCandidateYieldsAgainAfterThereWasANewLeader() {
    node.stands().hears(promise(101, true));
    var again = Bench.value(ballot(9, B), 1, Bench.record(9, B, 3));
    node.hears(new ElectionMessage.Accept(again));
    node.stands().hears(promise(101, true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aCandidateDoesNotYieldToAnIneligibleVoterOrOneWithoutMoreWal() {
    node.stands().hears(promise(101, false));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
    var level = Bench.following(B).stands();
    level.hears(promise(level, 100, true));
    assertThat(level.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aForcedCandidateDoesNotYield() {
    node.takes(new ElectionInput.Force(node.now, "by hand", false)).hears(promise(101, true));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aVoterThatIsFencedForACandidateWaitsBeforeItsOwnPreVote() {
    var voter = Bench.synchronous(set(2, A, B, C)).reports(held(100, Optional.empty()));
    voter.hears(new ElectionMessage.Prepare(ballot(6, C), Optional.empty(), true));
    var step = ElectionTiming.FAST.rankStep();
    voter.ticksAfter(step.multipliedBy(3).toMillis() - 1);
    assertThat(voter.state.role()).isInstanceOf(ElectionRole.Idle.class);
    voter.ticksAfter(1);
    assertThat(voter.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aPromiseDuringAPreVoteDelaysTheNextOneByOneStepOnly() {
    node.ticksAfter(100);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
    node.hears(new ElectionMessage.Prepare(ballot(6, C), Optional.empty(), false));
    assertThat(node.state.role())
        .isEqualTo(new ElectionRole.Idle(node.now.plus(ElectionTiming.FAST.rankStep())));
  }

  @Test
  void thePreVoteIsResentToAMemberThatStillHadALeader() {
    node.ticksAfter(100);
    var round = ((ElectionRole.PreVoting) node.state.role()).round();
    node.hears(opinion(C, round, false, Bench.nothing(C)));
    node.ticksAfter(ElectionTiming.FAST.resend().toMillis());
    assertThat(node.sent(B, ElectionMessage.PreVote.class)).hasSize(1);
    assertThat(node.sent(C, ElectionMessage.PreVote.class)).hasSize(1);
    node.hears(opinion(C, round, true, Bench.nothing(C)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void withTheDefaultTimingThePreVoteIsResentAfterTheResendInterval() {
    var stored = Bench.stored(Bench.value(Bench.ballot(5, B), 1, Bench.record(5, B, 3)));
    var asking = new Bench(stored, ElectionTiming.DEFAULT).reports(Bench.standby(100));
    asking.ticksAfter(60_000);
    var round = ((ElectionRole.PreVoting) asking.state.role()).round();
    asking.hears(opinion(C, round, false, Bench.nothing(C)));
    asking.ticksAfter(ElectionTiming.DEFAULT.resend().toMillis());
    assertThat(asking.sent(C, ElectionMessage.PreVote.class)).hasSize(1);
  }

  private ElectionMessage.Promise promise(long lsn, boolean able) {
    return promise(node, lsn, able);
  }

  private static ElectionMessage.Promise promise(Bench to, long lsn, boolean able) {
    return new ElectionMessage.Promise(
        C,
        Bench.store(C),
        to.ballot(),
        new Incarnation(C, 1),
        Optional.empty(),
        Optional.of(at(lsn)),
        able,
        false);
  }

  private static Position at(long lsn) {
    return new Position(3, new Lsn(lsn));
  }
}
