package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.Readings;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** Feeds inputs to a node machine in place of the supervisor. It decides only when asked to. */
public final class DrivenNode {
  private static final Readings.Guardian GUARDED =
      new Readings.Guardian(
          true, true, new HaView.GuardianDeadline.In(Duration.ofSeconds(4)), Optional.empty());

  private final Supplier<Duration> clock;
  private NodeState state;

  public DrivenNode(NodeId self, Set<NodeId> members) {
    this(self, members, Map.of(), () -> Duration.ofHours(1));
  }

  public DrivenNode(
      NodeId self, Set<NodeId> members, Map<String, Object> config, Supplier<Duration> clock) {
    this.clock = clock;
    state = Supervisor.MACHINE.started(new LocalMember(self, false, members, config, false));
  }

  public NodeState state() {
    return state;
  }

  public List<NodeEffect> take(Function<Duration, NodeInput> input) {
    var step = Supervisor.MACHINE.step(state, input.apply(clock.get()));
    state = step.state();
    return step.effects();
  }

  public List<NodeEffect> decide() {
    return decide(Readings.Sync.UNKNOWN);
  }

  public List<NodeEffect> decide(Readings.Sync sync) {
    return take(now ->
        new NodeInput.Decide(now, new Readings(GUARDED, sync, Tags.NONE, true, Optional.empty())));
  }

  /** Decides, and expects this operation. */
  public void begins(Operation operation) {
    var effects = decide();
    assertThat(state.work().busy()).as(effects::toString).contains(operation);
  }

  public void end(Learned learned) {
    var result =
        new OperationResult(state.work().busy().orElseThrow(), new Outcome.Done(""), learned);
    take(now -> new NodeInput.OperationEnded(now, result, false));
  }

  public void see(Seen seen) {
    see(new Observation(0, seen, Optional.empty(), false, Optional.of(1L)));
  }

  /** As an observation of the current epoch. */
  public void see(Observation look) {
    var current =
        new Observation(
            state.work().epoch(),
            look.seen(),
            look.postmaster(),
            look.shuttingDown(),
            look.incarnation());
    take(now -> new NodeInput.Observed(now, current, false));
  }

  public void heard(SortedMap<NodeId, MemberStatus> members) {
    take(now -> new NodeInput.MembersHeard(now, members));
  }

  public void lease(LeaseView lease) {
    hear(lease, state.orders(), state.election().present().nodes());
  }

  public void orders(ElectionOrders orders) {
    hear(state.lease(), orders, state.election().present().nodes());
  }

  /** These members have answered this node as leader. */
  public void present(Set<NodeId> nodes) {
    hear(state.lease(), state.orders(), nodes);
  }

  private void hear(LeaseView lease, ElectionOrders orders, Set<NodeId> reachableVoters) {
    var view =
        new ElectionView(
            lease,
            orders,
            state.postgres().incarnation().or(() -> Optional.of(1L)),
            reachableVoters,
            false,
            false,
            Optional.empty());
    take(now -> new NodeInput.Leadership(now, view));
  }
}
