package dev.matriarch.protocol.lifecycle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PromotionRulesTest {
  private static final Position ELECTED = new Position(Samples.TIMELINE, new Lsn(1 << 30));
  private static final Position LESS = new Position(Samples.TIMELINE, new Lsn(1 << 20));
  private static final Seen WITHOUT_CONNECTIONS =
      new Seen.Starting(Optional.of(Samples.ID), false, true);

  private final DrivenNode node = new DrivenNode();

  @Test
  void aWinnerThatShowsLessWalIsMeasuredAndPromotedIfItHasAll() {
    node.leads(elected("the leader is lost"));
    measure(Samples.standby(), ELECTED);
    node.begins(Operation.PROMOTE);
    assertThat(PromotionRules.requiredWal(node.state)).contains(ELECTED);
  }

  @Test
  void aWinnerThatHasLostWalGivesUpItsDataIdAndTheLease() {
    node.leads(elected("the leader is lost"));
    measure(Samples.standby(), LESS);
    assertThat(node.drain(NodeEffect.Begin.class).getLast().decision())
        .isEqualTo(new Decision.AssignDataId(0, PromotionRules.LOST_WAL));
    node.end(new Learned.DataIdAssigned(0));
    node.see(Samples.standby());
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);
    assertThat(node.report().promotable()).isFalse();
  }

  @Test
  void forcedAndAsynchronousWinnersArePromotedWithWhatTheyHave() {
    for (var record :
        List.of(
            elected(HistoryEntry.FORCED + "manual failover"),
            elected("the leader is lost").withSync(Optional.empty()))) {
      var winner = new DrivenNode();
      winner.leads(record);
      winner.see(Samples.standby());
      winner.begins(Operation.PROMOTE);
      assertThat(PromotionRules.requiredWal(winner.state)).isEmpty();
    }
  }

  @Test
  void aWinnerThatAcceptsNoConnectionsIsMeasuredAndPromoted() {
    node.leads(elected("the leader is lost"));
    measure(WITHOUT_CONNECTIONS, ELECTED);
    node.begins(Operation.PROMOTE);
  }

  @Test
  void aWinnerThatNeverBecomesConsistentReleasesTheLease() {
    node.leads(elected("the leader is lost"));
    for (var attempt = 0; attempt < HaView.CRASHES_MAX; attempt++) {
      node.see(WITHOUT_CONNECTIONS);
      node.begins(Operation.FENCE);
      node.fail("the WAL does not reach the consistent recovery point");
      node.pass(Duration.ofSeconds(1));
    }
    node.see(WITHOUT_CONNECTIONS);
    assertThat(node.drain(NodeEffect.ReleaseLease.class)).hasSize(1);
  }

  @Test
  void aMeasuredStandbyWithoutConnectionsIsACandidateButNotRunning() {
    node.lease(new LeaseView.Vacant(Optional.of(elected("the leader is lost"))));
    measure(WITHOUT_CONNECTIONS, ELECTED);
    assertThat(node.report().position()).contains(ELECTED);
    assertThat(node.report().promotable()).isTrue();
    assertThat(node.state.reported().state()).isEqualTo(PgState.STARTING);

    node.take(new NodeInput.PostmasterExited(node.now, false));
    assertThat(node.report().position()).isEmpty();
  }

  private void measure(Seen seen, Position end) {
    node.see(seen);
    node.begins(Operation.FENCE);
    node.end(new Learned.Measured(end, true));
    node.see(seen);
  }

  private static ClusterRecord elected(String reason) {
    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.A, 1), new Incarnation(DrivenNode.B, 1)), 2);
    var timeline = Samples.TIMELINE + 1;
    return Samples.quorumRecord(DrivenNode.A, set)
        .withTimeline(timeline)
        .withHistory(
            List.of(
                new HistoryEntry(
                    5,
                    timeline,
                    ELECTED.lsn(),
                    DrivenNode.A,
                    Optional.empty(),
                    reason,
                    Optional.of(Samples.TIMELINE))));
  }
}
