package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.request.AgentStopRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which member a leader names when its agent stops. */
class ShutdownSuccessorTest {

  /** With etcd, a standby that has just joined publishes its progress only after a delay. */
  @Test
  void theHigherPriorityCountsOnceThePrimaryStreamsToThatStandby() {
    var node = new DrivenNode();
    node.leadsAsPrimary(Samples.record(5, DrivenNode.A, Samples.TIMELINE));
    node.members(
        StatusBuilder.standby(DrivenNode.B, 9).streaming().build(),
        StatusBuilder.standby(DrivenNode.C, 1)
            .tags(Tags.NONE.with("failover_priority", 2))
            .build());
    var end = new Lsn(9);
    var at = Optional.of(end);
    var sender =
        new InstanceStatus.WalSender(
            "replicator", "c", Optional.empty(), "streaming", "async", 0, at, at, at, at);
    var primary = new InstanceStatus.Primary(Samples.TIMELINE, end, end);
    node.see(
        new Observation.Seen.Up(
            new InstanceStatus(
                Samples.ID, 150_000, Instant.EPOCH, primary, List.of(), List.of(sender), List.of()),
            false));

    node.take(new NodeInput.StopAsked(node.now));

    assertThat(AgentStopRules.successor(node.state)).contains(DrivenNode.C);
  }
}
