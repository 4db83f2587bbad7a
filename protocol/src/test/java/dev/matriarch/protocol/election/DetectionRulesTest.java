package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.beat;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.nothing;
import static dev.matriarch.protocol.election.Bench.opinion;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.set;
import static dev.matriarch.protocol.election.Bench.stored;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Version;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Node a follows b in synchronous mode, with the default timeouts and {@code ttl: 15}. */
class DetectionRulesTest {
  private static final long STEP_MS = 100;
  private static final long INQUIRY = ElectionMessage.PreVote.INQUIRY;

  private Bench node = following(15_000);

  private static ClusterRecord ledBy(NodeId leader, long term, long ttlMs) {
    return record(term, leader, 3)
        .withSync(Optional.of(set(2, A, B, C)))
        .withConfig(Map.of(), ttlMs);
  }

  private static Bench following(long ttlMs) {
    var bench =
        new Bench(stored(value(ballot(5, B), 1, ledBy(B, 5, ttlMs))), ElectionTiming.DEFAULT);
    bench.now = bench.now.plusSeconds(60);
    return bench.reports(held(100, Optional.empty())).hears(heartbeat(B, 5, ttlMs, true));
  }

  private static ElectionMessage heartbeat(NodeId from, long term, long ttlMs, boolean primary) {
    return new ElectionMessage.Beat(
        from, new Version(ballot(term, from), 1), 1, ttlMs, Optional.empty(), primary);
  }

  private void probes(Evidence found) {
    var leader = node.state.voter().leader().orElseThrow();
    node.takes(new ElectionInput.Probed(node.now, leader, node.now, found));
  }

  /** Milliseconds until the leader counts as lost, while the third member stays reachable. */
  private long lostAfter(Runnable meanwhile) {
    var third = node.state.voter().leader().orElseThrow().equals(B) ? C : B;
    var ms = 0L;
    while (node.view() instanceof LeaseView.Theirs) {
      ms += STEP_MS;
      node.now = node.now.plusMillis(STEP_MS);
      node.hears(opinion(third, INQUIRY, false, nothing(third)));
      meanwhile.run();
    }
    return ms;
  }

  private long lostAfterWhileThePrimaryAnswers() {
    return lostAfter(() -> probes(Evidence.PRIMARY_ANSWERS));
  }

  @Test
  void anUnreachableHostIsLostAfterSuspicion() {
    assertThat(lostAfter(() -> {})).isEqualTo(2_000);
  }

  @Test
  void anElectionStartsAtOnceWhenAgentAndPostgresRefuseConnections() {
    probes(Evidence.PROCESSES_GONE);

    assertThat(node.ticksAfter(1).state.role()).isInstanceOf(ElectionRole.PreVoting.class);
    assertThat(node.machine.evidence(node.state, node.now)).contains(Evidence.PROCESSES_GONE);
  }

  @Test
  void aProbeFromBeforeTheLastHeartbeatIsIgnored() {
    node.takes(
        new ElectionInput.Probed(node.now, B, node.now.minusMillis(1), Evidence.PROCESSES_GONE));

    assertThat(node.view()).isInstanceOf(LeaseView.Theirs.class);
  }

  @Test
  void aPrimaryThatAnswersIsKeptUntilTheBackoffEnds() {
    assertThat(lostAfterWhileThePrimaryAnswers()).isEqualTo(10_000);
  }

  @Test
  void theBackoffEndsBeforeTheLease() {
    node = following(5_000);

    assertThat(lostAfterWhileThePrimaryAnswers()).isEqualTo(4_000);
  }

  @Test
  void theBackoffEndsWhenThePrimaryStopsAndNoLaterAnswerRenewsIt() {
    var stopsAt = node.now.plusSeconds(4);

    assertThat(
            lostAfter(() ->
                probes(node.now.equals(stopsAt) ? Evidence.NO_PRIMARY : Evidence.PRIMARY_ANSWERS)))
        .isEqualTo(4_000);
    probes(Evidence.PRIMARY_ANSWERS);
    assertThat(node.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void anOpenPortIsNoReasonToWaitForALeaderThatRunsNoPrimary() {
    node.hears(heartbeat(B, 5, ElectionMessage.Beat.NO_LEASE, false));
    assertThat(lostAfterWhileThePrimaryAnswers()).isEqualTo(2_000);

    node = following(15_000);
    var standby =
        new Candidacy(B, false, Optional.of(true), false, node.state.local().position(), 1, false);
    node.hears(opinion(B, INQUIRY, true, standby));
    assertThat(lostAfterWhileThePrimaryAnswers()).isEqualTo(2_000);
  }

  @Test
  void aMemberThatIsBeingFencedDoesNotWaitAgain() {
    var _ = lostAfter(() -> {});
    node.hears(new ElectionMessage.Prepare(ballot(6, C), Optional.empty(), true));

    probes(Evidence.PRIMARY_ANSWERS);

    assertThat(node.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void theSuspicionOfAMemberThatWasCutOffStartsAgain() {
    assertThat(node.ticksAfter(600).sent(C, ElectionMessage.PreVote.class))
        .singleElement()
        .extracting(ElectionMessage.PreVote::round)
        .isEqualTo(INQUIRY);
    node.ticksAfter(2_400).hears(new ElectionMessage.PreVote(C, 1, 5));

    assertThat(node.sent(C, ElectionMessage.Opinion.class))
        .singleElement()
        .matches(it -> !it.lost());
    assertThat(lostAfter(() -> {})).isEqualTo(2_000);
  }

  @Test
  void anOutageOfOneSecondAlsoRestartsTheSuspicion() {
    node.ticksAfter(1_000).hears(new ElectionMessage.PreVote(C, 1, 5));

    assertThat(lostAfter(() -> {})).isEqualTo(2_000);
  }

  @Test
  void afterAnOutageThatOutlastedTheLeaseNoMemberWaits() {
    node.ticksAfter(15_000).hears(new ElectionMessage.PreVote(C, 1, 5));

    assertThat(node.view()).isInstanceOf(LeaseView.Vacant.class);
  }

  private void cWins() {
    node.hears(new ElectionMessage.Accept(value(ballot(6, C), 1, ledBy(C, 6, 15_000))));
    node.hears(beat(ballot(6, C), 1));
  }

  @Test
  void timeoutsAreDoubledAfterAFailoverOnSilence() {
    var _ = lostAfter(() -> {});
    cWins();

    assertThat(lostAfter(() -> {})).isEqualTo(4_000);
  }

  @Test
  void timeoutsAreNormalAgainAfterAMinute() {
    var _ = lostAfter(() -> {});
    cWins();
    for (var i = 0; i < 150; i++) {
      node.ticksAfter(400).hears(beat(ballot(6, C), i + 2));
    }

    assertThat(lostAfter(() -> {})).isEqualTo(2_000);
  }

  @Test
  void timeoutsAreNotDoubledAfterACrash() {
    probes(Evidence.PROCESSES_GONE);
    cWins();

    assertThat(lostAfter(() -> {})).isEqualTo(2_000);
  }

  @Test
  void aCandidateRepeatsItsPreVoteToAMemberThatHasSinceLostTheLeader() {
    probes(Evidence.PROCESSES_GONE);
    node.ticksAfter(1).hears(opinion(C, 1, false, nothing(C)));

    node.hears(new ElectionMessage.PreVote(C, 1, 5));

    assertThat(node.sent(C, ElectionMessage.PreVote.class)).hasSize(1);
  }
}
