package dev.matriarch.protocol.lifecycle.health;

import static dev.matriarch.protocol.lifecycle.Samples.DOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * When a primary with streaming standbys crashes, the leader checks the disk space before it
 * reacts.
 */
class WriteRulesTest {
  private static final Incarnation A = new Incarnation(new NodeId("a"), 1);
  private static final Incarnation B = new Incarnation(new NodeId("b"), 2);
  private static final Incarnation C = new Incarnation(new NodeId("c"), 3);
  private static final Endpoint SOMEWHERE = new Endpoint("127.0.0.1", 1);

  private static final WalSpace ROOM = new WalSpace(1L << 40, 1 << 24);
  private static final WalSpace FULL = new WalSpace(0, 1 << 24);

  private final DrivenNode node = new DrivenNode();
  private int measurements;

  @BeforeEach
  void leads() {
    node.members(Statuses.streaming(B, SOMEWHERE, "0/9"), Statuses.streaming(C, SOMEWHERE, "0/9"));
    node.leadsAsPrimary(Samples.record(3).withSync(Optional.of(new SyncSet(Set.of(A, B, C), 2))));
    // Each test begins with a measurement in progress that began while PostgreSQL was running.
    measured(ROOM);
    node.drain(NodeEffect.MeasureSpace.class);
    node.pass(Duration.ofSeconds(2));
    assertThat(measurements()).isEqualTo(1);
  }

  @Test
  void aCrashedPrimaryKeepsTheLeaseWhileEtcdIsFull() {
    node.storeFull = true;
    node.lease(node.state.lease());
    measured(ROOM);
    see(DOWN);
    measured(ROOM);

    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);
  }

  @Test
  void aCrashedLeaderStepsDownOnceANewDiskCheckFindsFreeSpace() {
    measured(ROOM);
    see(DOWN);
    assertThat(verdict())
        .as("of the disk as it was before")
        .isInstanceOf(WritePathVerdict.AwaitDiskCheck.class);
    assertThat(measurements()).isEqualTo(2);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void aDiskCheckThatBeganBeforeTheCrashIsRepeated() {
    see(DOWN);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.AwaitDiskCheck.class);
    assertThat(measurements()).isEqualTo(2);
  }

  @Test
  void aDiskThatHasJustBecomeFullIsNoReasonToHandOverAtOnce() {
    measured(ROOM);
    see(DOWN);
    measured(FULL);
    assertThat(verdict()).isNotInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void aLeaderThatStayedOnAFullDiskStartsInPlaceOnceSpaceIsFreed() {
    see(DOWN);
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.of(FULL)));
    assertThat(verdict()).isInstanceOf(WritePathVerdict.RemainLeader.class);
    node.fail("no space left on device");
    see(DOWN);

    node.now = node.now.plusSeconds(3600);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
  }

  @Test
  void aFailedStartBacksOffEvenWithFreeSpace() {
    node.members();
    measured(ROOM);
    see(DOWN);
    measured(ROOM);
    assertThat(node.state.work().busy()).contains(Operation.START_PRIMARY);
    node.fail("test");
    see(DOWN);
    measured(ROOM);
    assertThat(node.state.work().busy()).isEmpty();
    assertThat(node.view().backingOff()).contains(Operation.START_PRIMARY);
  }

  @Test
  void aHungDiskCheckDelaysTheStepDownOnlyBriefly() {
    measured(ROOM);
    see(DOWN);
    node.now = node.now.plusMillis(200);
    look();
    assertThat(verdict()).isInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void timeInWhichTheServerWaitsForACpuIsNoFailureUntilTheAttemptTimesOut() {
    observeFor(30, true);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);

    var timedOut = new CommitAnswer.Failed(Fault.SILENT, "PostgreSQL does not respond");
    var attempt = node.drain(NodeEffect.TryCommit.class).getLast().attempt();
    node.take(new NodeInput.CommitTried(node.now, attempt, timedOut));
    observeFor(11, true);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.StepDown.class);
  }

  @Test
  void aServerThatStaysSilentAfterAnOverloadHandsOver() {
    observeFor(30, true);
    observeFor(13, false);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.StepDown.class);
  }

  private void observeFor(int seconds, boolean waitsForCpu) {
    for (var i = 0; i < seconds; i++) {
      node.now = node.now.plusSeconds(1);
      see(Samples.primary());
      if (!node.drain(NodeEffect.CheckLoad.class).isEmpty()) {
        node.take(new NodeInput.LoadChecked(node.now, waitsForCpu));
      }
    }
  }

  /** With etcd a standby's own report may be older than its connection, and far behind. */
  @Test
  void aStandbyThatOnlyThePrimaryHasSeenStreamingTakesOver() {
    node.lease(new LeaseView.Vacant(Optional.empty()));
    var record = Samples.record(3).withConfig(Map.of("primary_start_timeout", 0), 5_000);
    node.leads(record);
    node.members(Statuses.cutOff(B, SOMEWHERE, "0/9"));
    see(Samples.primary());
    node.end();
    var end = Lsn.parse("1/0");
    var at = Optional.of(end);
    var sender =
        new InstanceStatus.WalSender(
            "replicator", "b", Optional.empty(), "streaming", "async", 0, at, at, at, at);
    var primary = new InstanceStatus.Primary(3, end, end);
    see(
        new Seen.Up(
            new InstanceStatus(
                "7000000000000000001",
                150_000,
                Instant.EPOCH,
                primary,
                List.of(),
                List.of(sender),
                List.of()),
            false));
    measured(ROOM);

    see(DOWN);
    measured(ROOM);

    assertThat(verdict())
        .isEqualTo(new WritePathVerdict.StepDown(B.node(), "PostgreSQL is down", true));
  }

  private void see(Seen seen) {
    node.see(seen);
    look();
  }

  private void measured(WalSpace space) {
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.of(space)));
    look();
  }

  private void look() {
    node.pass(Duration.ofMillis(1));
  }

  private int measurements() {
    measurements += node.drain(NodeEffect.MeasureSpace.class).size();
    return measurements;
  }

  private WritePathVerdict verdict() {
    return node.state.writes().verdict();
  }
}
