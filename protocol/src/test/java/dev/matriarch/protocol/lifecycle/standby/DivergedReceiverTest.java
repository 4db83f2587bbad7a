package dev.matriarch.protocol.lifecycle.standby;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The WAL receiver of a diverged standby keeps reconnecting, so every observation can show it as
 * streaming.
 */
class DivergedReceiverTest {
  private static final Endpoint LEADER = new Endpoint("10.0.0.2", 5432);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStandbyIsRewoundWithinSeconds(boolean everyOtherObservationTimesOut) {
    var node = new DrivenNode();
    node.members(Statuses.primary(DrivenNode.B, LEADER, Samples.TIMELINE + 1));
    node.lease(new LeaseView.Theirs(DrivenNode.B, Samples.record(Samples.TIMELINE + 1)));
    for (var tenths = 0;
        !node.state.work().busy().equals(Optional.of(Operation.COMPARE_WAL));
        tenths++) {
      assertThat(tenths).isLessThan(70);
      if (!node.state.work().isIdle()) {
        node.end();
      }
      node.now = node.now.plusMillis(100);
      node.see(
          everyOtherObservationTimesOut && tenths % 2 == 0
              ? new Seen.Unresponsive(Optional.of(Samples.ID), "timeout", false)
              : retrying());
    }
    node.end(
        new OperationResult.Learned.WalCompared(
            Rejoin.REWIND,
            new OperationResult.Against(DrivenNode.B, node.state.term()),
            Optional.empty()));
    node.see(retrying());
    assertThat(node.state.work().busy()).contains(Operation.STOP);
    node.end();
    node.see(Samples.down(Instance.Shutdown.STANDBY));
    assertThat(node.state.work().busy()).contains(Operation.REWIND);
  }

  /** As when the leader has removed the WAL that the standby asks for. */
  @Test
  void aReceiverThatStreamsOnlyForAMomentDoesNotPutOffTheComparison() {
    var node = new DrivenNode();
    node.members(Statuses.primary(DrivenNode.B, LEADER, Samples.TIMELINE));
    node.lease(new LeaseView.Theirs(DrivenNode.B, Samples.record(Samples.TIMELINE)));

    for (var tenths = 0; !node.state.work().is(Operation.COMPARE_WAL); tenths++) {
      assertThat(tenths).isLessThan(35);
      if (!node.state.work().isIdle()) {
        node.end();
      }
      node.now = node.now.plusMillis(100);
      node.see(withReceiver(LEADER, Optional.of(tenths).filter(it -> it % 5 == 4)));
    }
  }

  private static Seen retrying() {
    return withReceiver(LEADER, Optional.of(2));
  }

  static Seen withReceiver(Endpoint sender, Optional<Integer> pid) {
    var end = Optional.of(new Lsn(9));
    var receiver =
        pid.map(it ->
            new InstanceStatus.WalReceiver(
                it,
                "streaming",
                Samples.TIMELINE,
                end,
                end,
                Optional.of(sender),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    var upstream = new InstanceStatus.UpstreamSetting("", Optional.of("a"), Optional.of(sender));
    return Samples.up(
        new InstanceStatus.Standby(
            Samples.TIMELINE, end, end, Optional.empty(), false, upstream, receiver));
  }
}
