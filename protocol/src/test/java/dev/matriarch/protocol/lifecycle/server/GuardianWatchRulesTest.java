package dev.matriarch.protocol.lifecycle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GuardianWatchRulesTest {
  private final DrivenNode node = new DrivenNode();

  @Test
  void anAdoptionWaitsForASlowGuardianInsteadOfStoppingTheServer() {
    var self = DrivenNode.A;
    var adopting =
        new DrivenNode(
            new NodeMachine(DrivenNode::settings, 1),
            new LocalMember(self, false, Set.of(self), Map.of(), false, Optional.of(Samples.ID)),
            true);
    adopting.guardian =
        new HostObservations.Guardian(
            false, false, new HaView.GuardianDeadline.None(), Optional.empty());
    adopting.see(Samples.primary());
    adopting.leads(
        new ClusterRecord(
            1,
            Optional.of(self),
            Optional.of(self),
            Samples.TIMELINE,
            VoterSet.withUnknownStores(Set.of(self)),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            5_000,
            Optional.empty(),
            Map.of()));
    adopting.pass(Duration.ofSeconds(5));
    assertThat(adopting.drain(NodeEffect.StopNow.class)).isEmpty();
    assertThat(adopting.drain(NodeEffect.Identify.class)).isEmpty();

    adopting.guardian = node.guardian;
    adopting.decide();
    assertThat(adopting.drain(NodeEffect.Identify.class)).hasSize(1);
  }

  @Test
  void anUnprotectedPrimaryIsStoppedOnceAfterTwoSeconds() {
    node.leadsAsPrimary(Samples.record(3));
    var protecting = node.guardian;
    var withoutWatchdog =
        new HostObservations.Guardian(
            true, false, new HaView.GuardianDeadline.None(), Optional.empty());
    for (var guardian : List.of(withoutWatchdog, protecting, withoutWatchdog)) {
      node.guardian = guardian;
      node.decide();
      node.pass(Duration.ofMillis(1_900));
      assertThat(node.drain(NodeEffect.StopNow.class)).isEmpty();
    }
    node.pass(Duration.ofMillis(100));
    assertThat(node.drain(NodeEffect.StopNow.class)).containsExactly(new NodeEffect.StopNow(true));
    node.pass(Duration.ofMillis(100));
    assertThat(node.drain(NodeEffect.StopNow.class)).isEmpty();
  }

  @Test
  void anOperationDoesNotRestartTheTimeOfAnUnprotectedPrimary() {
    node.leadsAsPrimary(Samples.record(3));
    node.guardian =
        new HostObservations.Guardian(
            true, false, new HaView.GuardianDeadline.None(), Optional.empty());
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.CONFIGURE));
    node.pass(Duration.ofMillis(1_900));
    node.end();
    node.pass(Duration.ofMillis(100));
    assertThat(node.drain(NodeEffect.StopNow.class)).as("it is not observed yet").isEmpty();

    node.see(Samples.primary());

    assertThat(node.drain(NodeEffect.StopNow.class)).hasSize(1);
  }

  @Test
  void aPrimaryThatLosesItsGuardianIsAdoptedUnderTheLease() {
    node.leadsAsPrimary(Samples.record(3));
    node.guardian = HostObservations.Guardian.ABSENT;
    node.decide();
    node.pass(Duration.ofMillis(100));
    var until = ((LeaseView.Mine) node.state.lease()).until();
    assertThat(node.drain(NodeEffect.Adopt.class))
        .extracting(NodeEffect.Adopt::deadline)
        .containsExactly(Optional.of(until));

    node.take(new NodeInput.AdoptionEnded(node.now));
    node.pass(Duration.ofMillis(100));
    assertThat(node.drain(NodeEffect.Adopt.class)).as("the first attempt failed").hasSize(1);
  }

  @Test
  void aDeadlineCountsForTheEndOfAPauseOnlyUnderTheLease() {
    node.lease(new LeaseView.Vacant(Optional.of(Samples.record(3))));
    node.orders(
        new ElectionOrders(Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(0L)));
    node.see(Samples.primary());
    assertThat(node.report().guardedFor()).as("a restarted agent only assumes it").isEmpty();

    node.leads(Samples.record(3));
    assertThat(node.report().guardedFor()).contains(0L);
  }
}
