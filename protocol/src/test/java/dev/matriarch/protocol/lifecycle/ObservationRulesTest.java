package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObservationRulesTest {
  @Test
  void afterAPauseTheDataDirectoryIsObservedAgainBeforePostgresStarts() {
    var node = new DrivenNode();
    var record = Samples.record(5, DrivenNode.A, Samples.TIMELINE);
    var stopped = Samples.down(Instance.Shutdown.PRIMARY_CLEAN);
    node.leads(record.withConfig(Map.of("pause", true), record.ttlMs()));
    node.see(stopped);

    node.leads(record);
    assertThat(node.state.work().busy()).isEmpty();

    node.see(stopped);
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
  }

  @Test
  void aLeaderWhoseDataWasReplacedDoesNotCreateItsTimelineAgain() {
    var node = DrivenNode.undecided();
    node.see(Samples.primary(Samples.TIMELINE + 1, Instant.EPOCH)); // promoted manually
    node.leads(Samples.record(5, DrivenNode.A, Samples.TIMELINE + 1));
    node.see(Samples.standby());
    assertThat(node.view().obstacle()).isEmpty();

    node.see(Samples.primary(Samples.TIMELINE + 1, Instant.EPOCH));
    node.see(Samples.standby());
    node.decide();
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);

    node.leads(Samples.record(6, DrivenNode.A, Samples.TIMELINE + 2));
    assertThat(node.view().obstacle()).isEmpty();
  }
}
