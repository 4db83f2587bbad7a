package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.granted;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.store;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LatencyRulesTest {
  @Test
  void aRoundThatWasAnsweredLateMakesTheNextOneLonger() {
    var node = Bench.following(C).stands();
    var first = node.ballot();
    node.ticksAfter(1_500).stands().hears(promise(B, first, Optional.empty()));

    assertThat(node.ticksAfter(1_500).state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void lateAnswersCompleteTheirRounds() {
    var node = Bench.following(C).stands();
    var ballot = node.ballot();
    assertThat(node.ticksAfter(1_500).state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.hears(promise(B, ballot, Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);

    assertThat(node.ticksAfter(10_000).state.role()).isInstanceOf(ElectionRole.Idle.class);
    node.hears(new ElectionMessage.Accepted(B, store(B), new Version(ballot, 1)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Leading.class);
    assertThat(node.view()).as("the grant has expired").isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void aLateAnswerIsIgnoredAfterAVoteForAnotherCandidate() {
    var node = Bench.following(C).stands();
    var ballot = node.ballot();
    node.ticksAfter(1_500)
        .hears(new ElectionMessage.Prepare(Bench.ballot(9, C), Optional.empty(), false));

    assertThat(node.hears(promise(B, ballot, Optional.empty())).state.role())
        .isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aVoterWaitsForASlowCaretakerOnlyUntilItsRecordArrives() {
    var node = Bench.following(C);
    var ballot = Bench.ballot(6, B);
    node.state = node.state.withSaveTime(Duration.ofSeconds(4));
    node.hears(new ElectionMessage.Prepare(ballot, Optional.empty(), false));
    assertThat(node.ticksAfter(5_000).state.role()).isInstanceOf(ElectionRole.Idle.class);

    node.hears(
        new ElectionMessage.Accept(Bench.value(ballot, 1, Bench.record(5, C, 3).withoutLeader(6))));
    assertThat(node.ticksAfter(1_000).state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aRoundWithoutAnyAnswerDoesNotMakeTheNextOneLonger() {
    var node = Bench.following(C).stands().ticksAfter(1_000).stands().ticksAfter(1_000);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aWinnerWhoseSavesOutlastedTheLeaseGetsOneWithItsFirstHeartbeat() {
    var node = slowWinner();
    assertThat(node.view()).isInstanceOf(LeaseView.Vacant.class);
    node.hears(granted(B, store(B), node.state.voter().version(), 1));
    assertThat(node.view()).isInstanceOf(LeaseView.Mine.class);
  }

  @Test
  void aWinnerWhoseSavesOutlastedTheLeaseGivesUpIfItsHeartbeatIsNotAnswered() {
    assertThat(slowWinner().ticksAfter(Bench.TTL_MS).state.role())
        .isNotInstanceOf(ElectionRole.Leading.class);
  }

  private static Bench slowWinner() {
    var node = Bench.following(C).stands();
    var ballot = node.ballot();
    node.state = node.state.withSaveTime(Duration.ofSeconds(6));
    node.ticksAfter(12_000).hears(promise(B, ballot, Optional.empty()));
    node.ticksAfter(12_000)
        .hears(new ElectionMessage.Accepted(B, store(B), new Version(ballot, 1)));
    return node.ticksAfter(25);
  }
}
