package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.node.state.Decision;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Each test acts as a faulty rule. */
class GatedEffectsTest {
  private final DrivenNode node = DrivenNode.undecided();

  private NodeStep carryOut(Decision decision) {
    var turn = node.turn();
    NodeMachine.carryOut(turn, decision);
    var step = turn.result();
    node.state = step.state();
    return step;
  }

  @Test
  void aRefusedOperationIsLoggedOnceAndDoesNotBegin() {
    assertThat(carryOut(new Decision.Initialise("test")).effects())
        .containsExactly(
            new NodeEffect.Log(
                NodeEffect.Log.Level.ERROR,
                "a safety check refused the bootstrap: this member has no leader lease that it may"
                    + " use"));
    assertThat(node.state.work().isIdle()).isTrue();
    assertThat(carryOut(new Decision.Initialise("test")).effects()).isEmpty();
  }

  @Test
  void aRefusalIsAConditionForTenMinutes() {
    carryOut(new Decision.Clone(DrivenNode.B, "test"));

    assertThat(GatedEffects.condition(node.state, node.now.plus(Duration.ofMinutes(9))))
        .hasValueSatisfying(it -> assertThat(it.has(ConditionCode.OPERATION_REFUSED)).isTrue());
    assertThat(GatedEffects.condition(node.state, node.now.plus(Duration.ofMinutes(10)))).isEmpty();
  }

  @Test
  void aRefusalAloneDoesNotReportThatWritesFail() {
    carryOut(new Decision.Clone(DrivenNode.B, "test"));

    assertThat(GatedEffects.condition(node.state, node.now).map(Condition::severity))
        .contains(Severity.WARNING);
  }

  @Test
  void aLeaderWhosePromotionIsRefusedReleasesTheLease() {
    node.leads(Samples.record(5, DrivenNode.A, Samples.TIMELINE + 1));
    node.see(Samples.standby());
    carryOut(new Decision.Promote(Samples.TIMELINE, Samples.TIMELINE + 2, "test"));
    node.decide();

    assertThat(node.drain(NodeEffect.Begin.class)).isEmpty();
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);
  }
}
