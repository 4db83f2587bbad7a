package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which changes to the synchronous set and the voters a leader proposes, and which it refuses. */
class ChangeRulesTest {
  private final Bench leader = Bench.leading();

  @Test
  void theModeIsSwitchedOnOnceEveryCommitIsProven() {
    var wanted = Optional.of(set(2, A, B));
    runsWith(Set.of(Optional.empty(), wanted), Optional.empty());
    assertThat(refusal(new RecordChange.SetSyncSet(wanted)))
        .hasValueSatisfying(it -> assertThat(it).contains("would not cover"));
    runsWith(Set.of(wanted), Optional.empty());
    assertThat(refusal(new RecordChange.SetSyncSet(wanted)))
        .hasValueSatisfying(it -> assertThat(it).contains("not known to be on 2"));
    runsWith(Set.of(wanted), wanted);
    assertThat(proposed(new RecordChange.SetSyncSet(wanted)).sync()).isEqualTo(wanted);
  }

  @Test
  void aSetThatAnotherLeadershipHasPlannedIsRefused() {
    var wanted = Optional.of(set(2, A, B));
    runsWith(Set.of(wanted), wanted);
    var own = leader.state.voter().promised();
    var earlier = Bench.ballot(own.term() - 1, A);
    assertThat(refusal(new RecordChange.SetSyncSet(wanted, Optional.of(earlier))))
        .contains("the leader has been re-elected since");
    assertThat(proposed(new RecordChange.SetSyncSet(wanted, Optional.of(own))).sync())
        .isEqualTo(wanted);
  }

  @Test
  void theModeIsSwitchedOffInTheRecordFirst() {
    runsWith(Set.of(Optional.of(set(2, A, B))), Optional.empty());
    assertThat(refusal(new RecordChange.SetSyncSet(Optional.empty()))).isEmpty();
  }

  @Test
  void aSetIsNotProposedWhileTheSettingOfPostgresIsUnknown() {
    assertThat(refusal(new RecordChange.SetSyncSet(Optional.of(set(1, A))))).isPresent();
  }

  @Test
  void aSetIsNotProposedBeforeTheRecordNamesTheDatabaseCluster() {
    var wanted = Optional.of(set(2, A, B));
    runsWith(Set.of(wanted), wanted);
    var turn = new Transition(leader.machine, leader.state, leader.now, Duration.ZERO);
    var change = new RecordChange.SetSyncSet(wanted);
    var named = leader.state.voter().record().orElseThrow();
    assertThat(ChangeRules.obstacle(turn, named, change)).isEmpty();
    assertThat(
            ChangeRules.obstacle(
                turn, Bench.known(A).change(B, Optional.empty(), 6).apply(named), change))
        .contains("a member of the set was removed");
    assertThat(ChangeRules.obstacle(turn, ofNoCluster(named), change))
        .hasValueSatisfying(it -> assertThat(it).contains("has no system identifier"));
  }

  @Test
  void aVoterIsRemovedWhileAMajorityOfTheOthersAnswers() {
    assertThat(refusal(new RecordChange.RemoveVoter(C)))
        .contains("the remaining members would have no quorum");
    answers(B);
    var record = proposed(new RecordChange.RemoveVoter(C));
    assertThat(record.voters().stores()).containsOnlyKeys(A, B);
    assertThat(record.outgoing()).isPresent();
  }

  @Test
  void aRemovalWaitsUntilTheRemainingVotersHaveAnsweredAgain() {
    answers(B);
    leader.ticksAfter(1);
    assertThat(refusal(new RecordChange.RemoveVoter(C))).isEmpty();
    assertThat(leader.leader().proposal()).isEmpty();

    answers(B);

    assertThat(leader.ticksAfter(1).leader().proposal()).isPresent();
  }

  @Test
  void aRemovalIsRefusedIfARemainingVoterWasLostJustBefore() {
    answers(B);
    leader.ticksAfter(1);
    assertThat(refusal(new RecordChange.RemoveVoter(C))).isEmpty();

    answers(C);
    leader.ticksAfter(1_000);

    assertThat(leader.decided())
        .extracting(ElectionEffect.Decided::verdict)
        .containsExactly(
            new ElectionEffect.Verdict.Refused("the remaining members would have no quorum"));
    assertThat(leader.state.voter().record().orElseThrow().voters()).isEqualTo(Bench.voters());
  }

  @Test
  void aMemberIsNotMovedWhileTheQuorumNeedsIt() {
    answers(B);
    var address = Optional.of(new Endpoint("elsewhere", 7400));
    assertThat(refusal(Bench.known(A).change(B, address, 6)))
        .contains("the other members would have no quorum");
    var record = proposed(Bench.known(A).change(C, address, 6));
    assertThat(record.memberList().addresses()).containsEntry(C, address.get());
    assertThat(record.outgoing()).isEmpty();
  }

  @Test
  void aRemovedMemberLosesItsVoteAndAnOutdatedChangeIsRefused() {
    answers(B);
    var record = proposed(Bench.known(A).change(C, Optional.empty(), 6));
    assertThat(record.voters().stores()).containsOnlyKeys(A, B);
    var turn = new Transition(leader.machine, leader.state, leader.now, Duration.ZERO);
    var outdated = Bench.known(A).change(C, Optional.of(new Endpoint("elsewhere", 7400)), 6);
    assertThat(
            ChangeRules.obstacle(
                turn, new RecordChange.LeaveJointConsensus().apply(record), outdated))
        .contains("another membership change is in progress");
  }

  @Test
  void theLeaderKeepsItsVote() {
    answers(B);
    assertThat(refusal(new RecordChange.RemoveVoter(A)))
        .contains("the leader cannot be removed. Switch over first.");
  }

  @Test
  void aFollowerDoesNotEvenBegin() {
    var follower = Bench.following(B);
    follower.ticksAfter(5_000);
    follower.takes(new ElectionInput.Propose(follower.now, 1, new RecordChange.RemoveVoter(C)));
    assertThat(follower.decided())
        .singleElement()
        .satisfies(
            it -> assertThat(it.verdict()).isInstanceOf(ElectionEffect.Verdict.Refused.class));
  }

  private static ClusterRecord ofNoCluster(ClusterRecord it) {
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
        Optional.empty(),
        it.config());
  }

  private void runsWith(Set<Optional<SyncSet>> settings, Optional<SyncSet> proven) {
    leader.reports(
        Bench.with(
            Bench.primary(4),
            new LocalPostgres.Replication(
                Optional.of(1L), Optional.empty(), Optional.empty(), false, settings, proven)));
  }

  private void answers(NodeId voter) {
    leader.ticksAfter(100);
    var beat = leader.sent(voter, ElectionMessage.Beat.class).getFirst();
    leader.hears(Bench.granted(voter, Bench.store(voter), beat.version(), beat.number()));
  }

  private Optional<String> refusal(RecordChange change) {
    leader.takes(new ElectionInput.Propose(leader.now, 1, change));
    return leader.decided().stream()
        .map(ElectionEffect.Decided::verdict)
        .filter(ElectionEffect.Verdict.Refused.class::isInstance)
        .map(it -> ((ElectionEffect.Verdict.Refused) it).reason())
        .findFirst();
  }

  private ClusterRecord proposed(RecordChange change) {
    assertThat(refusal(change)).isEmpty();
    return leader.leader().proposal().orElseThrow().value().record();
  }
}
