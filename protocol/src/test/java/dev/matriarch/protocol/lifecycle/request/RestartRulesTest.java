package dev.matriarch.protocol.lifecycle.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation.Seen;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RestartRulesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Seen STOPPED = Samples.down(Instance.Shutdown.PRIMARY_CLEAN);

  private final DrivenNode node = new DrivenNode();

  @BeforeEach
  void ask() {
    node.leadsAsPrimary(Samples.record(3));
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.empty()));
    node.take(new NodeInput.RestartAsked(node.now, 7, TIMEOUT));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(node.state.work().busy()).contains(Operation.STOP);
  }

  @Test
  void aRestartIsDoneOnceTheNewServerWasObserved() {
    stop();
    node.end();
    assertThat(node.answers()).isEmpty();
    node.see(Samples.primary(3, Instant.ofEpochSecond(1)));
    assertThat(node.drain(NodeEffect.Answer.class))
        .containsExactly(
            new NodeEffect.Answer(7, new OperatorAnswer(Result.DONE, "restarted successfully")));
    node.pass(TIMEOUT);
    assertThat(node.answers()).isEmpty();
  }

  @Test
  void aFailedStartIsAnsweredOnceTheServerIsDown() {
    stop();
    node.fail("FATAL: no memory");
    node.see(new Seen.Starting(Optional.empty(), true));
    assertThat(node.answers()).as("it may still come up").isEmpty();
    node.see(STOPPED);
    assertThat(node.answers())
        .containsExactly(
            new OperatorAnswer(
                Result.FAILED,
                "could not start PostgreSQL again: startup as primary failed: FATAL: no memory"));
  }

  @Test
  void aStartThatContinuesAfterItsFailureIsAnsweredWithThatFailure() {
    stop();
    node.fail("the recovery is slow");
    node.see(new Seen.Starting(Optional.empty(), true));
    node.pass(TIMEOUT);
    assertThat(node.answers())
        .extracting(OperatorAnswer::text)
        .containsExactly(
            "PostgreSQL has not started again yet: startup as primary failed: the recovery is"
                + " slow");
  }

  @Test
  void aFailedStopIsAnsweredAtOnce() {
    node.fail("it still runs");
    assertThat(node.answers())
        .containsExactly(
            new OperatorAnswer(
                Result.FAILED, "could not restart PostgreSQL: shutdown failed: it still runs"));
  }

  @Test
  void afterTheTimeoutTheOutcomeIsUnknown() {
    node.pass(TIMEOUT.minus(PlannedStopRules.DRAIN).minusMillis(1));
    assertThat(node.answers()).isEmpty();
    node.pass(Duration.ofMillis(1));
    assertThat(node.answers()).extracting(OperatorAnswer::result).containsExactly(Result.UNKNOWN);

    stop();
    node.end();
    node.see(Samples.primary(3, Instant.ofEpochSecond(1)));
    assertThat(node.answers()).isEmpty();
  }

  private void stop() {
    node.end();
    node.see(STOPPED);
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.empty()));
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
  }
}
