package dev.matriarch.protocol.lifecycle.procedure;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.Procedure;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProcedureRulesTest {
  private static final ClusterRecord RUNNING = Samples.record(5, A, Samples.TIMELINE);
  private static final ClusterRecord PAUSED = RUNNING.withConfig(Map.of("pause", true), 5_000);

  private final DrivenNode node = new DrivenNode();

  private void stopsForARestore() {
    node.leadsAsPrimary(PAUSED);
    node.take(new NodeInput.ProcedureAsked(node.now, 1, Procedure.RESTORE));
    node.take(new NodeInput.ServerStopAsked(node.now, 2));
    assertThat(node.drain(NodeEffect.BeginStop.class))
        .containsExactly(new NodeEffect.BeginStop(StopMode.FAST));
    node.end();
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(node.answers()).hasSize(2).allMatch(it -> it.result() == OperatorAnswer.Result.DONE);
    assertThat(starts()).isFalse();
  }

  private boolean swaps() {
    node.take(new NodeInput.SwapAsked(node.now, 3, Optional.of("restored"), 42));
    return !node.drain(NodeEffect.SwapData.class).isEmpty();
  }

  private boolean starts() {
    return !node.drain(NodeEffect.Begin.class).isEmpty();
  }

  @Test
  void aSecondProcedureIsRefusedByName() {
    stopsForARestore();
    node.take(new NodeInput.ProcedureAsked(node.now, 3, Procedure.UPGRADE));
    assertThat(node.answers())
        .singleElement()
        .asString()
        .contains("a is running `matriarch restore`");
  }

  @Test
  void thePrimaryStartsAgainIfTheProcedureEndsBeforeTheSwap() {
    stopsForARestore();
    node.take(new NodeInput.ProcedureEnded(node.now, Procedure.RESTORE));
    assertThat(starts()).isTrue();
  }

  @Test
  void theDirectoryOfARunningServerIsNotSwapped() {
    node.leadsAsPrimary(PAUSED);
    assertThat(swaps()).isFalse();
    assertThat(node.answers()).singleElement().asString().contains("PostgreSQL is running");
  }

  @Test
  void aResumeStartsNothingUntilTheSwappedDirectoryWasObserved() {
    stopsForARestore();
    assertThat(swaps()).isTrue();
    node.leads(RUNNING);
    node.take(new NodeInput.SwapEnded(node.now, new Outcome.Done("")));
    assertThat(starts()).isFalse();
  }

  @Test
  void newDataIsNotStartedInThePause() {
    stopsForARestore();
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.RESTART));
    assertThat(swaps()).isTrue();
    node.take(new NodeInput.SwapEnded(node.now, new Outcome.Done("")));
    node.take(new NodeInput.ProcedureEnded(node.now, Procedure.RESTORE));
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(starts()).isFalse();
  }
}
