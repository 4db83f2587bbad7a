package dev.matriarch.protocol.lifecycle.stop;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.Hold;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.pooler.PoolerReport.State;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader a has no PgBouncer of its own; b and c have one. */
class HoldRulesTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final DrivenNode node = new DrivenNode();

  @BeforeEach
  void leads() {
    node.members(member(B, State.OPEN, 0), member(C, State.OPEN, 0));
    node.leadsAsPrimary(Samples.record(5, A, 3));
    commits();
  }

  private void commits() {
    var attempt = node.state.commits().attempt().number();
    node.take(new NodeInput.CommitTried(node.now, attempt, new CommitAnswer.Idle(new Lsn(9))));
  }

  private static MemberStatus member(NodeId id, State state, long hold) {
    return member(id, new PoolerReport(state, hold));
  }

  private static MemberStatus member(NodeId id, PoolerReport pooler) {
    return Statuses.candidate(new Incarnation(id, 2), new Endpoint(id.value(), 1), "0/9")
        .streaming()
        .pooler(pooler)
        .build();
  }

  private Hold hold() {
    return node.state.publishedHold().orElseThrow();
  }

  private void answer(State ofB, State ofC) {
    node.members(member(B, ofB, hold().number()), member(C, ofC, hold().number()));
  }

  private boolean stops() {
    return !node.drain(NodeEffect.BeginStop.class).isEmpty();
  }

  private void restart() {
    node.take(new NodeInput.RestartAsked(node.now, 1, Duration.ofMinutes(1)));
    assertThat(node.drain(NodeEffect.RunCheckpoint.class)).hasSize(1);
    assertThat(node.state.publishedHold()).isEmpty();
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
  }

  @Test
  void aRestartWaitsForACheckpointAndThenForEveryPause() {
    restart();
    answer(State.PAUSED, State.PAUSING);
    assertThat(stops()).isFalse();
    answer(State.PAUSED, State.PAUSED);
    assertThat(stops()).isTrue();
    assertThat(hold().isDue()).isTrue();
  }

  @Test
  void aMemberThatDoesNotAnswerIsSkippedAfterOneAttempt() {
    restart();
    node.members(member(B, State.PAUSED, hold().number()), member(C, State.OPEN, 0));
    assertThat(stops()).isFalse();
    node.pass(SECOND);
    assertThat(stops()).isTrue();
    assertThat(node.state.clients().hold().orElseThrow().skipped()).contains(C).doesNotContain(B);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void afterThreeAttemptsTheRestartIsRefusedWithTheTransactionsThatHoldUpThePause(
      boolean areKnown) {
    restart();
    for (var attempt = 1; attempt < 3; attempt++) {
      answer(State.PAUSED, State.PAUSING);
      node.pass(SECOND);
      assertThat(hold().isDue()).isFalse();
      commits();
      assertThat(PlannedStopRules.drains(node.state)).isFalse();
      node.pass(SECOND.multipliedBy(2).minus(PlannedStopRules.DRAIN));
      assertThat(PlannedStopRules.drains(node.state)).isTrue();
      node.passDrain();
      commits();
    }
    assertThat(node.drain(NodeEffect.ListTransactions.class)).hasSize(2);
    var open = Stream.of(4, 5, 6, 7).map(it -> new OpenTransaction(it, "60 s")).toList();
    node.take(new NodeInput.TransactionsListed(node.now, open));
    var busy =
        new PoolerReport(State.PAUSING, hold().number())
            .withBlockers(Optional.of(List.of(7, 8)).filter(_ -> areKnown));
    node.members(member(B, State.PAUSED, hold().number()), member(C, busy));
    node.pass(SECOND);
    assertThat(node.answers())
        .singleElement()
        .extracting(OperatorAnswer::text)
        .asString()
        .contains("PgBouncer on c")
        .contains(
            areKnown ? "transactions: pid 7, 60 s. Wait" : "pid 6, 60 s; and at least 1 more.");
    assertThat(stops()).isFalse();
    assertThat(node.state.clients().hold()).isEmpty();
    assertThat(PlannedStopRules.drains(node.state)).isFalse();
  }

  @Test
  void anAgentThatStopsProceedsAfterOneAttempt() {
    node.take(new NodeInput.StopAsked(node.now));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    answer(State.PAUSED, State.PAUSING);
    assertThat(stops()).isFalse();
    node.pass(SECOND);
    assertThat(stops()).isTrue();
  }

  @Test
  void withoutAnyWorkingPgBouncerThereIsNoHold() {
    node.members(member(B, State.UNAVAILABLE, 0));
    restart();
    assertThat(stops()).isTrue();
    assertThat(node.state.clients().hold()).isEmpty();
  }
}
