package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.beat;
import static dev.matriarch.protocol.election.Bench.granted;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.store;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VoterState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class SaveQueueTest {
  /** A machine whose saves end only when the test says so. */
  private static final class Member {
    final Bench node;
    SaveQueue.Output last;

    Member(Bench node) {
      this.node = node;
      last =
          new SaveQueue.Output(
              SaveQueue.of(node.state.voter(), SaveQueue.STALLS_AFTER),
              Optional.empty(),
              List.of(),
              node.machine.view(node.state, node.now));
    }

    List<ElectionMessage> sendsAfter(Consumer<Bench> step) {
      step.accept(node);
      last =
          last.queue()
              .stepped(node.last, last.view(), node.machine.view(node.state, node.now), node.now);
      return sent();
    }

    List<ElectionMessage> sendsOnceSaved() {
      last = last.queue().saved(node.now);
      return sent();
    }

    private List<ElectionMessage> sent() {
      return last.effects().stream()
          .filter(ElectionEffect.Send.class::isInstance)
          .map(it -> ((ElectionEffect.Send) it).message())
          .toList();
    }
  }

  @Test
  void aVoterGrantsTheLeaseButDoesNotConfirmARecordThatItIsStillSaving() {
    var voter = new Member(Bench.following(B));
    var accept = new ElectionMessage.Accept(value(ballot(5, B), 2, record(5, B, 3)));

    assertThat(voter.sendsAfter(it -> it.hears(accept))).isEmpty();
    assertThat(voter.sendsAfter(it -> it.hears(accept))).as("sent again").isEmpty();
    assertThat(voter.sendsAfter(it -> it.hears(beat(ballot(5, B), 1))))
        .singleElement()
        .isInstanceOf(ElectionMessage.Granted.class);
    assertThat(voter.sendsOnceSaved()).singleElement().isInstanceOf(ElectionMessage.Accepted.class);
  }

  @Test
  void aCandidateAsksForPromisesDuringASlowSaveButProposesOnlyAfterIt() {
    var candidate = new Member(Bench.following(B));
    assertThat(candidate.sendsAfter(Bench::stands)).isEmpty();
    assertThat(candidate.sendsAfter(it -> it.ticksAfter(250)))
        .hasAtLeastOneElementOfType(ElectionMessage.Prepare.class);
    assertThat(
            candidate.sendsAfter(it -> it.hears(Bench.promise(C, it.ballot(), Optional.empty()))))
        .isEmpty();
    assertThat(candidate.sendsOnceSaved()).noneMatch(ElectionMessage.Accept.class::isInstance);
    assertThat(candidate.sendsOnceSaved()).hasAtLeastOneElementOfType(ElectionMessage.Accept.class);
  }

  @Test
  void aCandidateKeepsItsVotersWaitingOnlyOnceItsDiskHasSavedItsVote() {
    var candidate = new Member(Bench.following(B));
    candidate.sendsAfter(Bench::stands);
    candidate.sendsAfter(it -> it.hears(Bench.promise(C, it.ballot(), Optional.empty())));
    assertThat(candidate.sendsAfter(it -> it.ticksAfter(250))).isEmpty();

    candidate.sendsOnceSaved();

    assertThat(candidate.sendsAfter(it -> it.ticksAfter(250)))
        .containsOnly(
            new ElectionMessage.PreVote(Bench.A, ElectionMessage.PreVote.INQUIRY, 6, true));
  }

  @Test
  void aVoterDoesNotCampaignWhileItsCandidateIsSavingTheRecord() {
    var voter = Bench.following(B).stands();
    voter.hears(new ElectionMessage.Prepare(ballot(7, C), Optional.empty(), false, false, false));

    for (var i = 0; i < 25; i++) {
      voter.hears(new ElectionMessage.PreVote(C, ElectionMessage.PreVote.INQUIRY, 7, true));
      assertThat(voter.ticksAfter(200).state.role()).isInstanceOf(ElectionRole.Idle.class);
    }

    assertThat(voter.ticksAfter(800).state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aVoterDoesNotWaitForACandidateThatHasWithdrawn() {
    var voter = Bench.following(B).stands();
    voter.hears(new ElectionMessage.Prepare(ballot(7, C), Optional.empty(), false, false, false));

    for (var i = 0; i < 10 && voter.state.role() instanceof ElectionRole.Idle; i++) {
      voter.hears(new ElectionMessage.PreVote(C, ElectionMessage.PreVote.INQUIRY, 7));
      voter.ticksAfter(200);
    }

    assertThat(voter.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
  }

  @Test
  void aGrantWaitsForTheSaveOfANewLeaderOrOfALongerTtl() {
    for (var value :
        List.of(
            value(ballot(6, C), 1, record(6, C, 4)),
            value(ballot(5, B), 2, record(5, B, 3).withConfig(Map.of(), 2 * Bench.TTL_MS)))) {
      var voter = new Member(Bench.following(B));
      var before = voter.last.view();
      voter.sendsAfter(it -> it.hears(new ElectionMessage.Accept(value)));

      assertThat(voter.sendsAfter(it -> it.hears(beat(value.version().ballot(), 1)))).isEmpty();
      assertThat(voter.last.view()).isEqualTo(before);
      assertThat(voter.sendsOnceSaved()).hasAtLeastOneElementOfType(ElectionMessage.Granted.class);
    }
  }

  @Test
  void aLeaderRenewsItsLeaseDuringASaveUntilThatHasStalled() {
    var leader = savingLeader();
    for (var second = 1; second < 30; second++) {
      var beat = (ElectionMessage.Beat) leader.sendsAfter(it -> it.ticksAfter(1_000)).getFirst();
      leader.sendsAfter(it -> it.hears(granted(B, store(B), beat.version(), beat.number())));
    }
    assertThat(((LeaseView.Mine) leader.last.view().lease()).until())
        .isGreaterThan(leader.node.now);

    assertThat(leader.sendsAfter(it -> it.ticksAfter(1_000))).isEmpty();
    assertThat(leader.last.view().lease()).isInstanceOf(LeaseView.Mute.class);

    assertThat(leader.sendsOnceSaved()).hasAtLeastOneElementOfType(ElectionMessage.Accept.class);
    assertThat(leader.last.view().lease()).isInstanceOf(LeaseView.Mine.class);
    assertThat(leader.last.queue().recentSaveTime(leader.node.now)).hasSeconds(30);
    assertThat(leader.last.queue().recentSaveTime(leader.node.now.plusMinutes(10))).isZero();
  }

  @Test
  void theEndOfALeaseIsShownWithoutWaitingForTheSave() {
    var leader = savingLeader();
    leader.sendsAfter(it -> it.takes(new ElectionInput.Resign(it.now)));
    assertThat(leader.last.view().lease()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void theEndOfAFenceWaitsForTheRecordButNotForItsOwnSave() {
    for (var isRecordSaved : List.of(true, false)) {
      var ballot = ballot(6, C);
      var set = Bench.set(2, Bench.A, B, C);
      var voter =
          new Member(
              Bench.synchronous(set)
                  .hears(new ElectionMessage.Prepare(ballot, Optional.empty(), true))
                  .reports(Bench.held(100, Optional.of(ballot))));
      var first = value(ballot, 1, record(6, C, 4).withSync(Optional.of(set)));
      var promoted =
          new ElectionMessage.Beat(
              C,
              first.version(),
              1,
              Bench.TTL_MS,
              Optional.of(new Position(4, new Lsn(100))),
              true);

      voter.sendsAfter(it -> it.hears(new ElectionMessage.Accept(first)));
      if (isRecordSaved) {
        voter.sendsOnceSaved();
        voter.sendsAfter(it -> it.hears(promoted));
      } else {
        voter.sendsAfter(it -> it.hears(promoted));
        assertThat(voter.last.view().orders().fenceFor()).contains(ballot);
        assertThat(voter.sendsOnceSaved()).hasSize(2);
      }

      assertThat(voter.last.view().orders().fenceFor()).isEmpty();
      assertThat(voter.last.write().map(VoterState::fenced)).contains(false);
      assertThat(voter.sendsOnceSaved()).isEmpty();
    }
  }

  private static Member savingLeader() {
    var leader = new Member(Bench.leading());
    var change = new RecordChange.Configure(Map.of("n", 1), Bench.TTL_MS);
    assertThat(leader.sendsAfter(it -> it.takes(new ElectionInput.Propose(it.now, 1, change))))
        .isEmpty();
    assertThat(leader.last.write()).isPresent();
    return leader;
  }
}
