package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.Failover.State;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.sync.IncarnationName;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

/** Tracking a failover that this node won, until it is complete. */
class FailoverTrackerTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final int TIMELINE = 4;

  private final DrivenNode node = TestSystem.node(ME, Set.of(ME, B), Map.of());
  private final FailoverTracker failovers = new FailoverTracker(FailoverLog.EMPTY);
  private Duration now = Duration.ofHours(1);

  @BeforeEach
  void bIsAMember() {
    node.members(Statuses.of(B));
  }

  @Test
  void aFailoverIsCompleteOnceAReplicaStreams() {
    elected(6);
    leads(6);
    after(85);
    failovers.ended(promoted(), now);
    assertThat(last().state()).isEqualTo(State.ATTACHING);
    primary(Optional.empty());
    assertThat(failovers.isSettled()).isFalse();
    after(210);
    primary(Optional.of("b"));
    assertThat(failovers.isSettled()).isTrue();
    assertThat(last().state()).isEqualTo(State.COMPLETE);
    assertThat(last().phases())
        .containsEntry(FailoverPhase.PROMOTED, Duration.ofMillis(85))
        .containsEntry(FailoverPhase.ATTACHED, Duration.ofMillis(210));
    after(100);
    primary(Optional.of("b"));
    assertThat(failovers.log().count()).isEqualTo(1);
  }

  @Test
  void onlyAPlannedSwitchoverIsNotAWarning() {
    assertThat(level(false, "the leader is lost")).isEqualTo(Level.WARN);
    assertThat(level(true, "the leader handed over: PostgreSQL is down")).isEqualTo(Level.WARN);
    assertThat(level(true, "the leader handed over: an operator asked for it"))
        .isEqualTo(Level.INFO);
    assertThat(level(true, "the leader handed over: the agent is stopping")).isEqualTo(Level.INFO);
    assertThat(level(true, "b has given up")).isEqualTo(Level.INFO);
  }

  private Level level(boolean released, String cause) {
    var done =
        new Failover(
            6,
            TIMELINE,
            Optional.of(B),
            ME,
            released,
            cause,
            1,
            new TreeMap<>(),
            now,
            State.COMPLETE);
    var level = FailoverTracker.level(done);
    assertThat(done.line()).startsWith(level == Level.INFO ? "switchover to" : "failover to");
    return level;
  }

  @Test
  void aStandbyInSynchronousModeIsKnownByItsIncarnation() {
    elected(6);
    leads(6);
    primary(Optional.of(IncarnationName.format(new Incarnation(B, 7))));
    assertThat(last().state()).isEqualTo(State.COMPLETE);
  }

  @Test
  void otherReplicationClientsDoNotCompleteAFailover() {
    elected(6);
    leads(6);
    for (var other : List.of("pg_basebackup", "pg_receivewal", "", "c")) {
      primary(Optional.of(other));
      assertThat(last().state()).as(other).isEqualTo(State.ATTACHING);
    }
  }

  @Test
  void aPrimaryOfAnotherTimelineIsNotThePromotion() {
    elected(6);
    leads(6);
    node.see(observed(TIMELINE - 1, Optional.of("b")));
    failovers.look(node.state, now);
    assertThat(last().state()).isEqualTo(State.PROMOTING);
  }

  @Test
  void anOperationThatFailedPromotedNothing() {
    elected(6);
    leads(6);
    failovers.ended(
        OperationResult.of(Operation.PROMOTE, new Outcome.Failed("it is not in recovery")), now);
    failovers.ended(OperationResult.of(Operation.FENCE, new Outcome.Done("")), now);
    assertThat(last().state()).isEqualTo(State.PROMOTING);
  }

  @Test
  void afterAWhileNoReplicaIsWaitedForAnyMore() {
    elected(6);
    leads(6);
    primary(Optional.empty());
    now = now.plus(FailoverTracker.REPLICA_WITHIN);
    primary(Optional.empty());
    assertThat(failovers.isSettled()).isTrue();
    assertThat(last().state()).isEqualTo(State.WITHOUT_REPLICA);
  }

  @Test
  void leadershipThatIsLostEndsIt() {
    elected(6);
    failovers.look(node.state, now);
    assertThat(failovers.isSettled()).as("the lease is told after the election").isFalse();
    leads(6);
    failovers.look(node.state, now);
    node.lease(new LeaseView.Vacant(Optional.of(record(6))));
    failovers.look(node.state, now);
    assertThat(last().state()).isEqualTo(State.LOST);
  }

  @Test
  void theNextOneEndsTheOneBefore() {
    elected(6);
    elected(8);
    assertThat(failovers.log().count()).isEqualTo(2);
    assertThat(failovers.log().last())
        .extracting(Failover::state)
        .containsExactly(State.LOST, State.PROMOTING);
  }

  @Test
  void theLastOnesAreKeptAndAllAreCounted() {
    for (var term = 1; term <= 60; term++) {
      elected(term);
    }
    assertThat(failovers.log().count()).isEqualTo(60);
    assertThat(failovers.log().last())
        .hasSize(FailoverLog.KEPT_MAX)
        .extracting(Failover::term)
        .startsWith(11L)
        .endsWith(60L);
  }

  @Test
  void anotherLifeOfTheAgentRemembersThemAndFollowsNone() {
    elected(6);
    var again = new FailoverTracker(failovers.log());
    assertThat(again.isSettled()).isTrue();
    assertThat(again.log().count()).isEqualTo(1);
    assertThat(again.log().last()).extracting(Failover::state).containsExactly(State.LOST);
  }

  private Failover last() {
    return failovers.log().last().getLast();
  }

  private void after(long ms) {
    now = now.plusMillis(ms);
  }

  private void elected(long term) {
    failovers.elected(
        new Failover(
            term,
            TIMELINE,
            Optional.of(B),
            ME,
            false,
            "the leader is lost",
            1,
            new TreeMap<>(Map.of(FailoverPhase.CHOSEN, Duration.ofMillis(9))),
            now,
            State.PROMOTING));
  }

  private void leads(long term) {
    node.lease(
        new LeaseView.Mine(
            new Ballot(term, ME, new StoreId("store")), now.plusSeconds(5), record(term)));
  }

  private void primary(Optional<String> sender) {
    node.see(observed(TIMELINE, sender));
    failovers.look(node.state, now);
  }

  private static OperationResult promoted() {
    return OperationResult.of(Operation.PROMOTE, new Outcome.Done("timeline 4"));
  }

  private static Seen observed(int timeline, Optional<String> sender) {
    var status =
        new InstanceStatus(
            "7001",
            150_012,
            Instant.EPOCH,
            new InstanceStatus.Primary(timeline, new Lsn(1), new Lsn(1)),
            List.of(),
            sender.stream().map(FailoverTrackerTest::streaming).toList(),
            List.of());
    return new Seen.Up(status, false);
  }

  private static InstanceStatus.WalSender streaming(String name) {
    return new InstanceStatus.WalSender(
        "replicator",
        name,
        Optional.empty(),
        "streaming",
        "async",
        0,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static ClusterRecord record(long term) {
    return new ClusterRecord(
        term,
        Optional.of(ME),
        Optional.of(ME),
        TIMELINE,
        VoterSet.withUnknownStores(List.of(ME, B)),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        Optional.of("7001"),
        Map.of());
  }
}
