package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.actors.postgres.os.ProcessId;
import dev.matriarch.actors.state.Hears;
import dev.matriarch.actors.state.NodeStateTest;
import dev.matriarch.actors.upkeep.WalReceiverRetry.CareFor;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.OperationRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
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
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which standby is to ask its leader again and again. */
class WalReceiverRetryTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId LEADER = new NodeId("b");
  private static final ProcessId POSTMASTER = new ProcessId(4711, 1);

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME, LEADER), Map.of());

  @Test
  void theOneWhoseLeaderRuns() {
    follows();
    leaderRuns(true);
    assertThat(CareFor.of(knowledge).standby()).contains(POSTMASTER);
  }

  @Test
  void nobodyWhileTheLeaderIsDownOrThereIsNone() {
    follows();
    assertThat(CareFor.of(knowledge).standby()).as("nothing was heard of it").isEmpty();
    leaderRuns(false);
    assertThat(CareFor.of(knowledge).standby()).isEmpty();
    leaderRuns(true);
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.of(NodeStateTest.record(1))));
    assertThat(CareFor.of(knowledge).standby()).isEmpty();
  }

  @Test
  void noFencedOne() {
    follows();
    leaderRuns(true);
    var fenced = new Learned.Measured(new Position(1, new Lsn(9)), true);
    OperationRules.of(
        new OperationResult(Operation.FENCE, new Outcome.Done(""), fenced),
        knowledge,
        Duration.ofHours(1));
    see(NodeStateTest.standby());
    assertThat(CareFor.of(knowledge).standby()).isEmpty();
  }

  private void follows() {
    Hears.lease(knowledge, new LeaseView.Theirs(LEADER, NodeStateTest.record(1)));
    see(NodeStateTest.standby());
  }

  private void leaderRuns(boolean runs) {
    var at = new Endpoint("10.0.0.2", 5432);
    var status = runs ? Statuses.primary(LEADER, at, 1) : Statuses.of(LEADER);
    knowledge.heard(new TreeMap<>(Map.of(LEADER, status)));
  }

  private void see(Seen seen) {
    knowledge.saw(
        new Observation(0, seen, Optional.of(POSTMASTER), false, Optional.empty()),
        true,
        Duration.ofHours(1));
  }
}
