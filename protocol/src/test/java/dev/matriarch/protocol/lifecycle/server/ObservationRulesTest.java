package dev.matriarch.protocol.lifecycle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPrimaryThatHasLostItsLockFileIsStoppedAtOnceExceptInAPause(boolean paused) {
    var node = new DrivenNode();
    var record = Samples.record(5, DrivenNode.A, Samples.TIMELINE);
    node.leadsAsPrimary(record);
    node.leads(record.withConfig(Map.of("pause", paused), record.ttlMs()));
    var look =
        new Observation(
            node.state.work().epoch(),
            new Observation.Seen.NoData(false),
            Optional.empty(),
            false,
            Optional.empty());

    node.take(new NodeInput.Observed(node.now, look, true));
    assertThat(node.state.work().is(Operation.STOP)).as("it may be just starting").isFalse();

    node.take(new NodeInput.Observed(node.now, look.withLostLockFile(true), true));
    assertThat(node.state.work().is(Operation.STOP)).isEqualTo(!paused);
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).isEmpty();
    if (!paused) {
      node.end();
      assertThat(node.state.work().busy()).isEmpty();
      node.see(new Observation.Seen.NoData(false));
      assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);
    }
  }

  @Test
  void inAPauseAnOperatorCanStopAStandbyThatHasNeverAcceptedConnections() {
    var node = DrivenNode.undecided();
    var record = Samples.record(Samples.TIMELINE);
    node.lease(
        new LeaseView.Vacant(
            Optional.of(record.withConfig(Map.of("pause", true), record.ttlMs()))));
    node.see(Samples.standby());
    node.begin(new Decision.Stop(true, "an election"));
    node.end();
    node.see(Samples.down(Instance.Shutdown.STANDBY));
    node.begins(Operation.START_STANDBY);
    node.end();
    node.see(new Observation.Seen.Starting(Optional.of(Samples.ID), false, true));

    node.see(Samples.down(Instance.Shutdown.STANDBY));
    node.decide();

    assertThat(node.state.work().busy()).isEmpty();
  }

  @Test
  void aManuallyPromotedServerIsNoCandidateBetweenItsStopAndTheNextObservation() {
    var node = DrivenNode.undecided();
    var record = Samples.record(Samples.TIMELINE);
    var election =
        new HistoryEntry(
            5,
            Samples.TIMELINE,
            Lsn.ZERO,
            record.leader().orElseThrow(),
            Optional.empty(),
            "",
            Optional.empty());
    node.lease(new LeaseView.Vacant(Optional.of(record.withHistory(List.of(election)))));
    node.see(Samples.primary(Samples.TIMELINE, Instant.EPOCH));
    node.decide();
    node.begin(new Decision.Stop(true, "not elected"));

    node.end();
    node.decide();

    var reported = node.state.reported().local().orElseThrow();
    assertThat(reported.primaryOn()).isEmpty();
    assertThat(reported.position()).isEmpty();
    assertThat(reported.promotable()).isFalse();
  }

  @Test
  void theOnlyVoterStartsPostgresWithoutARecordedSystemIdentifier() {
    var node = new DrivenNode();
    node.lease(unidentified(Set.of(DrivenNode.A, DrivenNode.B, DrivenNode.C)));
    node.see(Samples.DOWN);
    assertThat(node.state.work().busy()).isEmpty();

    node.lease(unidentified(Set.of(DrivenNode.A)));

    node.begins(Operation.START_STANDBY);
  }

  private static LeaseView unidentified(Set<NodeId> voters) {
    return new LeaseView.Vacant(
        Optional.of(
            new ClusterRecord(
                4,
                Optional.empty(),
                Optional.empty(),
                Samples.TIMELINE,
                VoterSet.withUnknownStores(voters),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                5_000,
                Optional.empty(),
                Map.of())));
  }

  @Test
  void aStandbyReportsItsFullDiskUntilThereIsSpace() {
    var node = DrivenNode.undecided();
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.of(new WalSpace(0, 1 << 24))));
    assertThat(WriteRules.diskProblem(node.state).orElseThrow()).contains("WAL disk is full");
    node.take(new NodeInput.SpaceMeasured(node.now, Optional.of(new WalSpace(1 << 30, 1 << 24))));
    assertThat(WriteRules.diskProblem(node.state)).isEmpty();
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
