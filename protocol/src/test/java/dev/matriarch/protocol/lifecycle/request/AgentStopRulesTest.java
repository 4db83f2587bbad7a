package dev.matriarch.protocol.lifecycle.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The shutdown of an agent. */
class AgentStopRulesTest {
  private static final Incarnation A = new Incarnation(DrivenNode.A, 1);
  private static final Incarnation B = new Incarnation(DrivenNode.B, 2);
  private static final Incarnation C = new Incarnation(DrivenNode.C, 3);
  private static final Endpoint AT = new Endpoint("127.0.0.1", 1);

  @Test
  void aSynchronousStandbyWaitsToLeaveTheSetButNotForLong() {
    var node = DrivenNode.undecided();
    node.lease(new LeaseView.Theirs(B.node(), record(A, B)));
    node.see(Samples.streaming(3));
    node.take(new NodeInput.StopAsked(node.now));
    node.decide();
    assertThat(node.view().goal()).isInstanceOf(Goal.Standby.class);

    node.pass(Duration.ofSeconds(2));
    assertThat(node.view().goal())
        .as("only a decision ends the wait")
        .isInstanceOf(Goal.Standby.class);
    node.decide();
    assertThat(node.view().goal()).isInstanceOf(Goal.Down.class);
  }

  @Test
  void aLeaderPrefersItsSynchronousStandbyAndExitsOnceTheLeaseIsGone() {
    var node = new DrivenNode();
    var ahead = Statuses.streaming(B, AT, "0/10");
    node.members(ahead, Statuses.streaming(C, AT, "0/9"));
    node.leadsAsPrimary(record(A, C));
    node.take(new NodeInput.StopAsked(node.now));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(node.drain(NodeEffect.BeginStop.class))
        .containsExactly(new NodeEffect.BeginStop(StopMode.DRAINING));

    node.members(ahead, Statuses.cutOff(C, AT, "0/9"));
    node.end();
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(node.drain(NodeEffect.ReleaseLease.class).getFirst().successor())
        .as("it is the first to report the end of the stream")
        .contains(C.node());
    assertThat(node.drain(NodeEffect.Stopped.class)).isEmpty();

    node.lease(new LeaseView.Vacant(node.state.record()));
    assertThat(node.drain(NodeEffect.Stopped.class)).containsExactly(new NodeEffect.Stopped(false));
  }

  @Test
  void aRewindGetsAMinuteToFinish() {
    var node = new DrivenNode();
    node.lease(new LeaseView.Theirs(B.node(), Samples.record(3)));
    node.begin(new Decision.Rewind(B.node(), "test"));
    node.take(new NodeInput.StopAsked(node.now));
    node.pass(Duration.ofSeconds(59));
    assertThat(node.drain(NodeEffect.Cancel.class)).isEmpty();
    node.pass(Duration.ofSeconds(1));
    node.pass(Duration.ofSeconds(1));
    assertThat(node.drain(NodeEffect.Cancel.class)).hasSize(1);
  }

  private static ClusterRecord record(Incarnation... set) {
    return Samples.record(3).withSync(Optional.of(new SyncSet(Set.of(set), 2)));
  }
}
