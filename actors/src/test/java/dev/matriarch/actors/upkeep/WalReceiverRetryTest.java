package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.actors.upkeep.WalReceiverRetry.WatchStandby;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When the agent makes a standby retry its connection to the leader. */
class WalReceiverRetryTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId LEADER = new NodeId("b");
  private static final ProcessId POSTMASTER = new ProcessId(1, 1);

  private final DrivenNode node = TestSystem.node(ME, Set.of(ME, LEADER), Map.of());

  @Test
  void theOneWhoseLeaderRuns() {
    follows();
    leaderRuns(true);
    assertThat(WatchStandby.of(node.state).standby()).contains(POSTMASTER);
  }

  @Test
  void noStandbyIsWatchedWhileTheLeaderIsDownOrThereIsNone() {
    follows();
    assertThat(WatchStandby.of(node.state).standby()).as("nothing was heard of it").isEmpty();
    leaderRuns(false);
    assertThat(WatchStandby.of(node.state).standby()).isEmpty();
    leaderRuns(true);
    node.lease(new LeaseView.Vacant(Optional.of(Samples.record(1))));
    assertThat(WatchStandby.of(node.state).standby()).isEmpty();
  }

  @Test
  void noFencedOne() {
    follows();
    leaderRuns(true);
    var fenced = new Learned.Measured(new Position(1, new Lsn(9)), true);
    node.take(
        new NodeInput.OperationEnded(
            node.now, new OperationResult(Operation.FENCE, new Outcome.Done(""), fenced), true));
    node.see(Samples.standby("host=10.0.0.2"));
    assertThat(WatchStandby.of(node.state).standby()).isEmpty();
  }

  private void follows() {
    node.lease(new LeaseView.Theirs(LEADER, Samples.record(1)));
    node.see(Samples.standby("host=10.0.0.2"));
  }

  private void leaderRuns(boolean runs) {
    var at = new Endpoint("10.0.0.2", 5432);
    var status = runs ? Statuses.primary(LEADER, at, 1) : Statuses.of(LEADER);
    node.members(status);
  }
}
