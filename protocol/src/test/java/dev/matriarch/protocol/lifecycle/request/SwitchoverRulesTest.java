package dev.matriarch.protocol.lifecycle.request;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverStep;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Warmth;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A switchover from a to b, with c as the other standby. */
class SwitchoverRulesTest {
  private static final Endpoint AT = new Endpoint("127.0.0.1", 1);
  private static final MemberStatus B_STREAMS =
      Statuses.streaming(new Incarnation(B, 2), AT, "0/9");
  private static final MemberStatus B_IS_CUT_OFF =
      Statuses.cutOff(new Incarnation(B, 2), AT, "0/9");
  private static final MemberStatus C_STREAMS =
      Statuses.streaming(new Incarnation(C, 3), AT, "0/9");
  private static final MemberStatus C_FOLLOWS_B =
      Statuses.candidate(new Incarnation(C, 3), AT, "0/9").streaming().upstream(B).build();
  private static final ClusterRecord RECORD = Samples.record(5, A, 3);
  private static final SwitchoverRequest TO_B =
      new SwitchoverRequest(Kind.SWITCHOVER, Optional.of(A), Optional.of(B));
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final NodeEffect.RunCheckpoint CHECKPOINT =
      new NodeEffect.RunCheckpoint(Duration.ofSeconds(299));
  private static final OperatorAnswer SWITCHED =
      new OperatorAnswer(Result.DONE, "Successfully switched over to \"b\"");

  private DrivenNode node = new DrivenNode();

  @BeforeEach
  void leads() {
    node.members(B_STREAMS, C_STREAMS);
    node.leadsAsPrimary(RECORD);
    node.take(
        new NodeInput.CommitTried(
            node.now, node.state.commits().attempt().number(), new CommitAnswer.Idle(new Lsn(9))));
  }

  @Test
  void theStepsRunInOrderAndTheAnswerWaitsForTheNewPrimary() {
    var set =
        new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(B, 2), new Incarnation(C, 3)), 2);
    node.leads(RECORD.withSync(Optional.of(set)));
    ask(TO_B, false);
    assertThat(operations()).containsExactly(CHECKPOINT);
    assertThat(node.state.reported().earlyFollowers()).isEmpty();

    checkpointEnds(true);
    assertThat(node.state.reported().earlyFollowers()).contains(new EarlyFollowers(B, Set.of(C)));
    assertThat(operations()).isEmpty();

    node.members(B_STREAMS, C_FOLLOWS_B);
    node.passDrain();
    assertThat(operations())
        .containsExactly(new NodeEffect.BeginStop(StopMode.HAND_OVER_ONCE_WRITTEN));
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).isEmpty();

    node.pass(Duration.ofMillis(30));
    node.take(new NodeInput.ShutDown(node.now, Samples.ID, new Position(3, new Lsn(9))));
    assertThat(node.drain(NodeEffect.ReleaseLease.class))
        .containsExactly(
            new NodeEffect.ReleaseLease(
                Optional.of(B),
                Optional.of(new Position(3, new Lsn(10))),
                Optional.empty(),
                Optional.of(Departure.REQUESTED),
                Optional.of(Duration.ofMillis(30))));

    node.end();
    node.lease(new LeaseView.Theirs(B, Samples.record(6, B, 4)));
    assertThat(node.answers()).isEmpty();
    node.members(Statuses.primary(B, AT, 4));
    assertOver(SWITCHED);
  }

  @Test
  void aSwitchoverWaitsUntilAStreamingStandbyIsInTheQuorum() {
    leadsQuorumWithoutC();
    ask(TO_B, false);
    assertThat(operations()).isEmpty();

    node.leads(quorum(new Incarnation(A, 1), new Incarnation(B, 2), new Incarnation(C, 3)));
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void aSwitchoverWaitsForTheQuorumAtMostTwoSeconds() {
    leadsQuorumWithoutC();
    ask(TO_B, false);
    node.pass(Duration.ofSeconds(2));
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void aSwitchoverDoesNotWaitForAStandbyThatIsDown() {
    leadsQuorumWithoutC();
    node.members(B_STREAMS, Statuses.cutOff(new Incarnation(C, 3), AT, "0/9"));
    ask(TO_B, false);
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void aFailoverDoesNotWaitForTheQuorum() {
    leadsQuorumWithoutC();
    ask(new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), Optional.of(B)), false);
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  private void leadsQuorumWithoutC() {
    node = new DrivenNode();
    node.members(B_STREAMS, C_STREAMS);
    node.leadsAsPrimary(quorum(new Incarnation(A, 1), new Incarnation(B, 2)));
  }

  private static ClusterRecord quorum(Incarnation... members) {
    return RECORD
        .withConfig(Map.of("synchronous_mode", "quorum"), 5_000)
        .withSync(Optional.of(new SyncSet(Set.of(members), 2)));
  }

  @Test
  void aSwitchOfTheWalSegmentOnlyDelaysIt() {
    primaryHasWritten("0/1000000");
    ask(TO_B, false);
    assertThat(operations()).isEmpty();
    standbysHaveReceived("0/1000000");
    assertThat(operations()).containsExactly(CHECKPOINT);

    primaryHasWritten("0/2000000");
    checkpointEnds(true);
    assertThat(node.state.reported().earlyFollowers()).isEmpty();
    standbysHaveReceived("0/2000000");
    assertThat(node.state.reported().earlyFollowers()).isPresent();
    assertThat(node.answers()).isEmpty();
  }

  @Test
  void aSuccessorThatStillLagsAfterThreeSecondsIsRefusedWithoutACheckpoint() {
    primaryHasWritten("0/1000000");
    ask(TO_B, false);
    node.pass(Duration.ofMillis(2_999));
    assertThat(node.answers()).isEmpty();
    node.pass(Duration.ofMillis(1));
    assertOver(
        OperatorAnswer.notPossible(
            "switchover is not possible: no good candidates have been found (b lags by 16777207"
                + " bytes, and maximum_lag_on_failover is 1048576)"));
    assertThat(operations()).isEmpty();
  }

  private void primaryHasWritten(String lsn) {
    node.see(Samples.up(new InstanceStatus.Primary(3, Lsn.parse(lsn), Lsn.parse(lsn))));
  }

  private void standbysHaveReceived(String lsn) {
    node.members(
        Statuses.streaming(new Incarnation(B, 2), AT, lsn),
        Statuses.streaming(new Incarnation(C, 3), AT, lsn));
  }

  @Test
  void aSecondRequestIsRefused() {
    ask(TO_B, false);
    node.take(new NodeInput.SwitchoverAsked(node.now, 2, TO_B, false, STOP_TIMEOUT));
    assertThat(node.drain(NodeEffect.Answer.class))
        .containsExactly(new NodeEffect.Answer(2, OperatorAnswer.busy()));
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void aFailedCheckpointLeavesThePrimaryRunning() {
    ask(TO_B, false);
    node.take(new NodeInput.CheckpointEnded(node.now, new Outcome.Failed("too many clients")));
    assertOver(failed("too many clients"));
    assertUndisturbed();
  }

  @Test
  void aSuccessorThatFallsBackDuringTheCheckpointIsRefused() {
    ask(TO_B, false);
    node.members(B_IS_CUT_OFF, C_STREAMS);
    checkpointEnds(true);
    assertOver(notStreaming());
    assertUndisturbed();
  }

  @Test
  void aRefusalAfterTheStandbysMovedCancelsTheirMove() {
    ask(TO_B, false);
    checkpointEnds(true);
    node.members(B_IS_CUT_OFF, C_FOLLOWS_B);
    assertOver(notStreaming());
    assertUndisturbed();
  }

  @Test
  void losingTheSuccessorWhileTheStandbysMoveCancelsTheSwitchover() {
    ask(TO_B, false);
    checkpointEnds(true);
    node.present = Set.of(A, C);
    node.leads(RECORD);
    node.pass(Duration.ofMillis(499));
    assertThat(node.answers()).isEmpty();
    node.pass(Duration.ofMillis(1));
    assertOver(failed("b is unreachable; a remains the leader"));
    assertUndisturbed();
  }

  @Test
  void onceThePrimaryIsStoppingASuccessorThatIsOnlySlowDoesNotCancelIt() {
    ask(TO_B, false);
    checkpointEnds(true);
    node.pass(Duration.ofSeconds(2));
    node.passDrain();
    assertThat(node.drain(NodeEffect.BeginStop.class)).isNotEmpty();
    node.present = Set.of(A, C);
    node.leads(RECORD);
    node.pass(Duration.ofMillis(1_999));
    assertThat(node.answers()).isEmpty();
    node.pass(Duration.ofMillis(1));
    assertOver(failed("b is unreachable; a remains the leader"));
  }

  @Test
  void aStandbyThatDoesNotMoveIsSentAllWalBeforeTheRelease() {
    ask(TO_B, false);
    checkpointEnds(true);
    node.pass(Duration.ofMillis(1_999));
    assertThat(node.state.plannedStop().flatMap(PlannedStop::drainedAt)).isEmpty();
    node.pass(Duration.ofMillis(1));
    node.passDrain();
    assertThat(node.drain(NodeEffect.BeginStop.class))
        .containsExactly(new NodeEffect.BeginStop(StopMode.HAND_OVER_ONCE_SENT));
  }

  @Test
  void afterAnUncleanShutdownThePrimaryStartsAgain() {
    stops(Instance.Shutdown.PRIMARY_UNCLEAN);
    assertOver(failed("PostgreSQL did not shut down cleanly; a remains the leader"));
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).isEmpty();
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
  }

  @Test
  void theLeaseComesBackIfTheSuccessorDoesNotWin() {
    releases();
    node.leads(Samples.record(6, A, 4));
    assertOver(failed("b did not win the election in time; a is the leader again"));
  }

  @Test
  void aRegainedLeaseIsNotUsedUntilTheElectionHasProcessedTheRelease() {
    node.unprocessedReleases = 1;
    stops(Instance.Shutdown.PRIMARY_CLEAN);
    assertThat(node.drain(NodeEffect.OnElection.class))
        .last()
        .matches(it -> it instanceof NodeEffect.Report(var local) && local.releases() == 1);

    node.lease(new LeaseView.Vacant(Optional.of(RECORD)));
    node.leads(Samples.record(6, A, 3));
    node.pass(Duration.ofSeconds(3));
    assertThat(node.state.work().busy()).isEmpty();

    node.unprocessedReleases = 0;
    node.leads(Samples.record(6, A, 3));
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
  }

  @Test
  void theLeaseComesBackIfTheSuccessorIsNotPromoted() {
    releases();
    node.lease(new LeaseView.Theirs(B, Samples.record(6, B, 4)));
    node.leads(Samples.record(7, A, 5));
    assertOver(failed("b was elected but not promoted; a is the leader again"));
  }

  @Test
  void aLongCheckpointIsWaitedFor() {
    ask(TO_B, false);
    assertThat(node.state.switchover().orElseThrow().note(node.now)).isEmpty();
    node.pass(PATIENCE.plus(STOP_TIMEOUT));
    assertThat(node.answers()).isEmpty();
    assertThat(node.state.switchover().orElseThrow().note(node.now).map(Condition::text))
        .contains("the switchover to b is waiting for a checkpoint");

    checkpointEnds(false);
    assertOver(failed("the checkpoint before the shutdown has not completed in time"));
    assertUndisturbed();
  }

  @Test
  void aLongerLoopWaitDelaysTheUnknownAnswer() {
    assertThat(OperatorAnswer.timeout(Duration.ofSeconds(60))).isEqualTo(Duration.ofMinutes(2));
  }

  @Test
  void withoutANewPrimaryTheSwitchoverEndsAfterTheStopTimeout() {
    releases();
    node.pass(PATIENCE);
    assertThat(node.answers()).isEmpty();
    node.pass(STOP_TIMEOUT);
    assertOver(failed("no member was promoted in time"));
  }

  @Test
  void aFailoverWithoutALeaderForcesTheElection() {
    node = new DrivenNode();
    node.lease(new LeaseView.Vacant(Optional.of(RECORD)));
    ask(new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), Optional.of(A)), false);
    assertThat(node.drain(NodeEffect.ForceElection.class)).hasSize(1);

    node.leads(Samples.record(6, A, 4));
    assertThat(node.answers()).isEmpty();
    node.see(Samples.primary(4, Instant.EPOCH));
    assertOver(new OperatorAnswer(Result.DONE, "Successfully failed over to \"a\""));
  }

  @Test
  void aForcedFailoverDoesNotTimeOutBetweenTwoTransfersOfALongFetch() {
    fetchesRepeatedly(1);

    assertThat(node.answers()).isEmpty();
  }

  @Test
  void fetchesThatBringNoWalDoNotKeepAFailoverOpen() {
    fetchesRepeatedly(0);

    assertOver(OperatorAnswer.failed(Kind.FAILOVER, "no member was promoted in time"));
  }

  private void fetchesRepeatedly(long bytesEach) {
    node = new DrivenNode();
    node.lease(new LeaseView.Vacant(Optional.of(RECORD)));
    node.see(Samples.standby());
    node.end();
    ask(new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), Optional.of(A)), false);
    var fence = Optional.of(new Ballot(6, A, StoreId.UNKNOWN));
    var fetch = new ElectionOrders.Fetch(B, new Position(3, new Lsn(900)));
    for (var round = 0; round < 6; round++) {
      node.orders(new ElectionOrders(fence, Optional.empty(), Optional.empty()));
      node.see(Samples.standby());
      node.end(new Learned.Measured(new Position(3, new Lsn(9 + round * bytesEach)), true));
      node.see(Samples.standby());
      node.orders(new ElectionOrders(fence, Optional.of(fetch), Optional.empty()));
      node.pass(PATIENCE);
    }
  }

  @Test
  void throughEtcdTheNodeOnlyWaitsForTheNewPrimary() {
    askThroughEtcd();
    node.lease(new LeaseView.Theirs(B, Samples.record(6, B, 4)));
    assertThat(node.answers()).isEmpty();
    node.members(Statuses.primary(B, AT, 4));
    assertOver(SWITCHED);
    assertThat(operations()).isEmpty();
  }

  @Test
  void throughEtcdALeaderThatStillRunsItsCheckpointIsNoFailure() {
    askThroughEtcd();
    var leader = Statuses.primary(C, AT, 3);
    var note = SwitchoverNote.of("switchover", B, "waiting for a checkpoint");
    node.members(B_STREAMS, leader.withConditions(Optional.of(List.of(note))));
    node.pass(PATIENCE.multipliedBy(3));
    assertThat(node.answers()).isEmpty();
    assertThat(node.state.switchover().orElseThrow().note(node.now)).isEmpty();

    node.members(B_STREAMS, leader);
    assertOver(failed("the leader did not step down. See the leader's log."));
  }

  @Test
  void throughEtcdALeaderThatStaysIsAFailure() {
    askThroughEtcd();
    node.pass(PATIENCE);
    assertOver(failed("the leader did not step down. See the leader's log."));
  }

  @Test
  void aSwitchoverWaitsUntilTheSuccessorIsWarm() {
    waitsForPrewarming();
    node.members(warming(1), C_STREAMS);
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void aSwitchoverWaitsForPrewarmingAtMostHalfAMinute() {
    waitsForPrewarming();
    node.pass(Duration.ofSeconds(29));
    assertThat(operations()).isEmpty();
    node.pass(Duration.ofSeconds(1));
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  @Test
  void turningPrewarmingOffEndsTheWait() {
    waitsForPrewarming();
    node.leads(RECORD);
    assertThat(node.state.switchover().orElseThrow().step())
        .isNotEqualTo(SwitchoverStep.AWAIT_PREWARM);
  }

  @Test
  void aValidFailoverReplacesASwitchoverThatWaitsForPrewarming() {
    waitsForPrewarming();
    ask(
        new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), Optional.of(new NodeId("x"))),
        false);
    assertThat(node.answers()).containsExactly(OperatorAnswer.busy());
    ask(new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), Optional.of(B)), false);
    assertThat(node.answers()).containsExactly(failed("a failover was requested"));
    assertThat(operations()).containsExactly(CHECKPOINT);
  }

  private void waitsForPrewarming() {
    node = new DrivenNode();
    node.members(warming(500), C_STREAMS);
    node.leadsAsPrimary(RECORD.withConfig(Map.of("prewarm", true), 5_000));
    node.take(
        new NodeInput.CommitTried(
            node.now, node.state.commits().attempt().number(), new CommitAnswer.Idle(new Lsn(9))));
    ask(TO_B, false);
    assertThat(operations()).isEmpty();
  }

  private static MemberStatus warming(long pendingMegabytes) {
    return Statuses.candidate(new Incarnation(B, 2), AT, "0/9")
        .streaming()
        .warmth(new Warmth(1L << 30, 0, pendingMegabytes << 20))
        .build();
  }

  private void askThroughEtcd() {
    node = new DrivenNode();
    node.lease(new LeaseView.Theirs(C, Samples.record(5, C, 3)));
    node.members(B_STREAMS, Statuses.primary(C, AT, 3));
    ask(new SwitchoverRequest(Kind.SWITCHOVER, Optional.of(C), Optional.of(B)), true);
  }

  private void ask(SwitchoverRequest request, boolean elsewhere) {
    node.take(new NodeInput.SwitchoverAsked(node.now, 1, request, elsewhere, STOP_TIMEOUT));
  }

  private void checkpointEnds(boolean done) {
    node.take(new NodeInput.CheckpointEnded(node.now, done));
  }

  private void stops(Instance.Shutdown how) {
    ask(TO_B, false);
    checkpointEnds(true);
    node.members(B_STREAMS, C_FOLLOWS_B);
    node.passDrain();
    node.end();
    node.see(Samples.down(how));
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.empty()));
  }

  private void releases() {
    stops(Instance.Shutdown.PRIMARY_CLEAN);
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);
    node.lease(new LeaseView.Vacant(Optional.of(RECORD)));
    assertThat(node.answers()).isEmpty();
  }

  private List<NodeEffect.OnOperation> operations() {
    return node.drain(NodeEffect.OnOperation.class);
  }

  private void assertOver(OperatorAnswer... answers) {
    assertThat(node.answers()).containsExactly(answers);
    assertThat(node.state.switchover()).isEmpty();
    assertThat(node.state.handover()).isEmpty();
  }

  private void assertUndisturbed() {
    assertThat(operations()).containsExactly(CHECKPOINT);
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).isEmpty();
    assertThat(node.state.reported().earlyFollowers()).isEmpty();
  }

  private static OperatorAnswer failed(String why) {
    return new OperatorAnswer(Result.FAILED, "Switchover failed: " + why);
  }

  private static OperatorAnswer notStreaming() {
    return OperatorAnswer.notPossible(
        "switchover is not possible: no good candidates have been found (b is not streaming from"
            + " the leader)");
  }
}
