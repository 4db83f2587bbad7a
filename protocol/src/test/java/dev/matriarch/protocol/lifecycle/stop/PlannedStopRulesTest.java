package dev.matriarch.protocol.lifecycle.stop;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.request.AgentStopRules;
import dev.matriarch.protocol.lifecycle.request.WalSenderWait;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The planned stop of the leader a, in a cluster without PgBouncer. */
class PlannedStopRulesTest {
  private static final Endpoint AT = new Endpoint("127.0.0.1", 1);
  private static final ClusterRecord RECORD = Samples.record(5, A, 3);
  private static final Incarnation DATA_OF_B = new Incarnation(B, 2);
  private static final ClusterRecord SYNCHRONOUS =
      RECORD.withSync(Optional.of(new SyncSet(Set.of(new Incarnation(A, 1), DATA_OF_B), 2)));

  private final DrivenNode node = new DrivenNode();

  @BeforeEach
  void leads() {
    node.members(Statuses.streaming(DATA_OF_B, AT, "0/9"));
    node.leadsAsPrimary(RECORD);
    commits();
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void aCheckpointComesFirstAndTheWaitForSendersIsLimited(boolean agentStops) {
    ask(agentStops);
    assertThat(node.drain(NodeEffect.OnOperation.class))
        .containsExactly(new NodeEffect.RunCheckpoint(ofSeconds(agentStops ? 29 : 89)));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(stops()).containsExactly(StopMode.DRAINING);
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void aFailedCheckpointDoesNotPreventTheStop(boolean agentStops) {
    ask(agentStops);
    node.take(new NodeInput.CheckpointEnded(node.now, false));
    node.passDrain();
    assertThat(stops()).containsExactly(StopMode.DRAINING);
  }

  @ParameterizedTest(name = "the agent stops: {0}, with a synchronous standby: {1}")
  @CsvSource({"false, false, 90", "true, true, 90", "true, false, 30"})
  void clientsWriteDuringTheCheckpointUpToItsLimit(
      boolean agentStops, boolean isSynchronous, int seconds) {
    if (isSynchronous) {
      node.leads(SYNCHRONOUS);
    }
    ask(agentStops);
    commitsFor(seconds - 1);
    assertThat(stops()).isEmpty();
    commitsFor(1);
    node.passDrain();
    assertThat(stops()).containsExactly(StopMode.DRAINING);
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void thePrimaryTakesNoNewSessionsBetweenTheCheckpointAndTheStop(boolean agentStops) {
    ask(agentStops);
    assertThat(PlannedStopRules.drains(node.state)).isFalse();
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.pass(PlannedStopRules.DRAIN.minusMillis(1));
    assertThat(PlannedStopRules.drains(node.state)).isTrue();
    assertThat(stops()).isEmpty();
    node.pass(Duration.ofMillis(1));
    assertThat(stops()).containsExactly(StopMode.DRAINING);
  }

  @Test
  void anAgentThatLosesItsSynchronousStandbyEndsALongWaitForTheCheckpoint() {
    node.leads(SYNCHRONOUS);
    ask(true);
    commitsFor(40);
    assertThat(stops()).isEmpty();

    node.leads(RECORD.withSync(Optional.of(new SyncSet(Set.of(new Incarnation(A, 1)), 1))));
    node.passDrain();

    assertThat(stops()).containsExactly(StopMode.DRAINING);
  }

  @ParameterizedTest
  @CsvSource({"10, 100", "60, 100", "300, 340"})
  void theShutdownOfAStoppingAgentHasTimeLeftAfterTheCheckpoint(int pgCtlTimeout, int seconds) {
    assertThat(AgentStop.shutdownLimit(ofSeconds(pgCtlTimeout)))
        .isEqualTo(ofSeconds(seconds))
        .isGreaterThan(PlannedStop.Cause.AGENT_STOP.checkpointLimit());
  }

  @Test
  void aSwitchoverWhoseCheckpointNeverEndsFailsAndLeavesThePrimaryRunning() {
    switchOver();
    commitsFor(299);
    assertThat(node.answers()).isEmpty();
    commitsFor(1);
    assertThat(node.answers())
        .extracting(OperatorAnswer::result)
        .containsExactly(OperatorAnswer.Result.FAILED);
    assertThat(stops()).isEmpty();
    assertThat(node.state.plannedStop()).isEmpty();
  }

  @Test
  void anAgentThatStopsTakesOverTheCheckpointOfASwitchoverWithItsOwnLimit() {
    switchOver();
    commitsFor(10);
    ask(true);
    commitsFor(29);
    assertThat(stops()).isEmpty();
    commitsFor(1);
    node.passDrain();
    assertThat(stops()).containsExactly(StopMode.DRAINING);
    assertThat(node.drain(NodeEffect.RunCheckpoint.class)).hasSize(1);
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void aLostLeaseDoesNotWaitForTheCheckpoint(boolean agentStops) {
    ask(agentStops);
    node.lease(new LeaseView.Theirs(B, Samples.record(6, B, 4)));
    assertThat(stops()).singleElement().isNotEqualTo(StopMode.DRAINING);
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void aFenceDoesNotWaitForTheCheckpoint(boolean agentStops) {
    ask(agentStops);
    var ballot = new Ballot(6, B, new StoreId("b"));
    node.orders(new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty()));
    assertThat(stops()).containsExactly(StopMode.IMMEDIATE);
  }

  @ParameterizedTest(name = "the agent stops: {0}")
  @ValueSource(booleans = {false, true})
  void failingCommitsEndTheWaitForTheCheckpoint(boolean agentStops) {
    ask(agentStops);
    for (var second = 0; second < 15 && node.state.work().isIdle(); second++) {
      node.pass(ofSeconds(1));
    }
    assertThat(stops()).singleElement().isIn(StopMode.FAILING, StopMode.IMMEDIATE);
  }

  @Test
  void oldTransactionsAreLoggedAndNamedInTheAnswer() {
    ask(false);
    node.take(
        new NodeInput.TransactionsListed(
            node.now, List.of(new OpenTransaction(7, "user app, 60 s"))));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(node.drain(NodeEffect.Log.class))
        .filteredOn(it -> it.level() == NodeEffect.Log.Level.WARN)
        .singleElement()
        .matches(it -> it.text().endsWith("pid 7, user app, 60 s"));
    node.end();
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.empty()));
    node.end();
    node.see(Samples.primary(3, Instant.ofEpochSecond(1)));
    assertThat(node.answers())
        .extracting(OperatorAnswer::text)
        .containsExactly(
            "restarted successfully; transactions that were open just before the shutdown, which"
                + " aborts them: pid 7, user app, 60 s");
  }

  @Test
  void aStandbyThatIsLostDuringTheCheckpointIsNotTheSuccessor() {
    var ofC = Statuses.streaming(new Incarnation(C, 3), AT, "0/8");
    node.members(Statuses.streaming(DATA_OF_B, AT, "0/9"), ofC);
    ask(true);
    node.members(Statuses.cutOff(DATA_OF_B, AT, "0/9"), ofC);
    commitsFor(20);
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(AgentStopRules.successor(node.state)).contains(C);
  }

  @Test
  void onlyAnAgentThatMayTakeTheLastCopyWithItAwaitsAStandby() {
    assertThat(WalSenderWait.of(node.state).awaited()).isEmpty();
    ask(true);
    assertThat(WalSenderWait.of(node.state))
        .isEqualTo(new WalSenderWait(ofSeconds(5), Set.of(), Set.of(B)));
    node.leads(SYNCHRONOUS);
    assertThat(WalSenderWait.of(node.state))
        .isEqualTo(new WalSenderWait(ofSeconds(1), Set.of(), Set.of()));
  }

  private void ask(boolean agentStops) {
    node.take(
        agentStops
            ? new NodeInput.StopAsked(node.now)
            : new NodeInput.RestartAsked(node.now, 1, ofSeconds(90)));
  }

  private void switchOver() {
    var request =
        new SwitchoverRequest(SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), Optional.of(B));
    node.take(new NodeInput.SwitchoverAsked(node.now, 2, request, false, ofSeconds(60)));
  }

  private void commitsFor(int seconds) {
    for (var second = 0; second < seconds; second++) {
      node.pass(ofSeconds(1));
      commits();
    }
  }

  private void commits() {
    var attempt = node.state.commits().attempt().number();
    node.take(new NodeInput.CommitTried(node.now, attempt, new CommitAnswer.Idle(new Lsn(9))));
  }

  private List<StopMode> stops() {
    return node.drain(NodeEffect.BeginStop.class).stream().map(NodeEffect.BeginStop::mode).toList();
  }
}
