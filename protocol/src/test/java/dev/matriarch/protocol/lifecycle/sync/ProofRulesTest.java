package dev.matriarch.protocol.lifecycle.sync;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static dev.matriarch.protocol.lifecycle.Samples.TIMELINE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.FencedVoters;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Member a succeeds b, on a timeline that forks at 100. When may c confirm its commits? */
class ProofRulesTest {
  private static final int PARENT = TIMELINE - 1;
  private static final Incarnation STANDBY = new Incarnation(C, 1);
  private static final SyncSet ALL =
      new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(B, 1), STANDBY), 2);
  private static final StandbyNames ONLY_C =
      new StandbyNames(false, 1, List.of(IncarnationName.format(STANDBY)));
  private static final HistoryEntry FORK =
      new HistoryEntry(5, TIMELINE, new Lsn(100), A, Optional.empty(), "", Optional.of(PARENT));
  private static final ClusterRecord WON = Samples.quorumRecord(A, ALL).withHistory(List.of(FORK));

  private final DrivenNode node = new DrivenNode();

  @Test
  void anOrdinaryFailoverKeepsThePreparedValue() {
    node.lease(new LeaseView.Theirs(B, Samples.quorumRecord(B, ALL)));

    assertThat(StandbyProvisions.prepared(node.state)).isEqualTo(ONLY_C);
    assertThat(afterPromise(5, STANDBY, PARENT, 100, true)).isEqualTo(ONLY_C);
  }

  @Test
  void aPromiseBeyondTheForkOrForAnotherTimelineBallotOrIncarnationProvesNothing() {
    assertThat(
            Map.of(
                "beyond the fork", afterPromise(5, STANDBY, PARENT, 101, true),
                "on another timeline", afterPromise(5, STANDBY, PARENT - 1, 100, true),
                "for an earlier ballot", afterPromise(4, STANDBY, PARENT, 100, true),
                "for other data", afterPromise(5, new Incarnation(C, 2), PARENT, 100, true),
                "not behind a fence", afterPromise(5, STANDBY, PARENT, 100, false)))
        .allSatisfy((which, names) -> assertThat(names).as(which).isEqualTo(StandbyNames.HOLD));
  }

  @Test
  void aReportedPositionIsAProofOnlyIfTheParentTimelineHasEnded() {
    uses(node, ONLY_C);
    node.members(onParent(B), onParent(C));
    node.leads(WON);
    assertThat(StandbyProvisions.standbyNames(node.state)).isEqualTo(StandbyNames.HOLD);

    node.leads(WON.withHistory(List.of(FORK.endingParent())));
    assertThat(StandbyProvisions.standbyNames(node.state)).as("as prepared").isEqualTo(ONLY_C);
  }

  @Test
  void aStandbyIsNamedOnceItHasReplayedTheMarker() {
    leadsWith(StandbyNames.HOLD);
    sees(110, 110);
    sees(110, 110);
    assertThat(node.drain(NodeEffect.WriteMarker.class)).hasSize(1);
    assertThat(applied()).isEmpty();

    sees(120, 120);
    assertThat(applied()).containsOnly(ONLY_C);
  }

  @Test
  void aDivergedStandbyIsNotNamedWhenTheLeaderPassesItsPosition() {
    leadsWith(StandbyNames.HOLD);
    sees(100, 130);
    sees(100, 150);
    sees(150, 150);
    sees(200, 150);

    assertThat(applied()).isEmpty();
  }

  @Test
  void replayBeforeTheForkIsNoProofButKeepsCommitsWaiting() {
    leadsWith(StandbyNames.HOLD);
    node.members(onParent(C));
    sees(110, 50);
    node.pass(SyncPolicy.ALONE_AFTER.multipliedBy(2));
    sees(120, 100);

    assertThat(applied()).isEmpty();
    assertThat(node.drain(NodeEffect.ChangeSyncSet.class)).isEmpty();
  }

  @Test
  void aRestartedAgentKeepsTheNamesThatItFinds() {
    leadsWith(ONLY_C);
    sees(110, 110);

    assertThat(applied()).isEmpty();
    assertThat(node.drain(NodeEffect.WriteMarker.class)).isEmpty();
  }

  @Test
  void aConfirmedPositionIsReportedOnlyBeyondTheFork() {
    leadsWith(ONLY_C);
    sees(100, 100);
    assertThat(node.report().replication().confirmed()).isEmpty();

    sees(120, 100);
    assertThat(node.report().replication().confirmed())
        .contains(new Position(TIMELINE, new Lsn(120)));
  }

  private static MemberStatus onParent(NodeId member) {
    return StatusBuilder.standby(member, 90).running(PgRole.REPLICA, PARENT).incarnation(1).build();
  }

  private static StandbyNames afterPromise(
      long term, Incarnation data, int timeline, long end, boolean exact) {
    var promise =
        new ElectionMessage.Promise(
            C,
            new StoreId("c"),
            new Ballot(term, A, new StoreId("a")),
            data,
            Optional.empty(),
            Optional.of(new Position(timeline, new Lsn(end))),
            true,
            true,
            false,
            false,
            exact,
            Optional.empty());
    var winner = new DrivenNode();
    uses(winner, ONLY_C);
    winner.fenced =
        FencedVoters.NONE.seen(new ElectionInput.Received(winner.now, promise, Duration.ZERO));
    winner.leads(WON);
    return StandbyProvisions.standbyNames(winner.state);
  }

  private static void uses(DrivenNode node, StandbyNames names, SyncView.Standby... standbys) {
    node.sync =
        new HostObservations.Sync(
            new SyncState(List.of(names), names, Optional.empty()), true, true, List.of(standbys));
  }

  private void leadsWith(StandbyNames names) {
    uses(
        node,
        names,
        new SyncView.Standby(STANDBY, true, true, Lsn.ZERO, Optional.empty(), Tags.NONE));
    node.leads(WON);
    node.see(primary(110, List.of()));
    node.end();
  }

  private void sees(long sent, long replayed) {
    var flushed = Optional.of(new Lsn(Math.max(sent, replayed)));
    var sender =
        new InstanceStatus.WalSender(
            "",
            IncarnationName.format(STANDBY),
            Optional.empty(),
            "streaming",
            "",
            0,
            Optional.of(new Lsn(sent)),
            flushed,
            flushed,
            Optional.of(new Lsn(replayed)));
    node.see(primary(Math.max(110, sent), List.of(sender)));
    node.take(new NodeInput.SyncWorkEnded(node.now, false));
  }

  private static Observation.Seen primary(long end, List<InstanceStatus.WalSender> senders) {
    var role = new InstanceStatus.Primary(TIMELINE, new Lsn(end), new Lsn(end));
    return new Observation.Seen.Up(
        new InstanceStatus(Samples.ID, 150_000, Instant.EPOCH, role, List.of(), senders, List.of()),
        false);
  }

  private List<StandbyNames> applied() {
    return node.drain(NodeEffect.ApplyStandbyNames.class).stream()
        .map(NodeEffect.ApplyStandbyNames::names)
        .toList();
  }
}
