package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.DrivenNode;
import dev.matriarch.actors.Samples;
import dev.matriarch.actors.upkeep.WalReceiverRetry.WatchStandby;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** When the agent makes a standby retry its connection to the leader. */
class WalReceiverRetryTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId LEADER = new NodeId("b");
  private static final ProcessId POSTMASTER = new ProcessId(4711, 1);

  private final DrivenNode node = new DrivenNode(ME, Set.of(ME, LEADER));

  @Test
  void theOneWhoseLeaderRuns() {
    follows();
    leaderRuns(true);
    assertThat(WatchStandby.of(node.state()).standby()).contains(POSTMASTER);
  }

  @Test
  void nobodyWhileTheLeaderIsDownOrThereIsNone() {
    follows();
    assertThat(WatchStandby.of(node.state()).standby()).as("nothing was heard of it").isEmpty();
    leaderRuns(false);
    assertThat(WatchStandby.of(node.state()).standby()).isEmpty();
    leaderRuns(true);
    node.lease(new LeaseView.Vacant(Optional.of(Samples.record(1))));
    assertThat(WatchStandby.of(node.state()).standby()).isEmpty();
  }

  @Test
  void noFencedOne() {
    follows();
    leaderRuns(true);
    var fenced = new Learned.Measured(new Position(1, new Lsn(9)), true);
    node.take(now ->
        new NodeInput.OperationEnded(
            now, new OperationResult(Operation.FENCE, new Outcome.Done(""), fenced), true));
    see(Samples.standby());
    assertThat(WatchStandby.of(node.state()).standby()).isEmpty();
  }

  private void follows() {
    node.lease(new LeaseView.Theirs(LEADER, Samples.record(1)));
    see(Samples.standby());
  }

  private void leaderRuns(boolean runs) {
    var at = new Endpoint("10.0.0.2", 5432);
    var status = runs ? Statuses.primary(LEADER, at, 1) : Statuses.of(LEADER);
    node.heard(new TreeMap<>(Map.of(LEADER, status)));
  }

  private void see(Seen seen) {
    node.see(
        new Observation(
            0, seen, Optional.of(new Observation.Postmaster(4711, 1)), false, Optional.empty()));
  }
}
