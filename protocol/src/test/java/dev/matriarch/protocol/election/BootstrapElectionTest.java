package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.opinion;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which member bootstraps a new cluster, and from whose data. */
class BootstrapElectionTest {
  private static final LocalPostgres EMPTY =
      new LocalPostgres(
          true,
          Optional.of(false),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          1,
          1000,
          LocalPostgres.Replication.NONE);

  @Test
  void aNewClusterIsBootstrappedByAMajorityOfTheConfiguredMembers() {
    var first = new Bench(VoterState.fresh(A, Bench.store(A), 1));
    first.reports(EMPTY);
    first.stands().hears(promise(C, first.ballot(), Optional.empty()));
    var record = first.state.voter().record().orElseThrow();
    assertThat(record.timeline()).isEqualTo(1);
    assertThat(record.voters().contains(new Voter(C, Bench.store(C)))).isTrue();
    assertThat(record.voters().stores()).containsEntry(B, StoreId.UNKNOWN);
  }

  @Test
  void anEmptyNodeDoesNotBootstrapIfAnotherMemberHasData() {
    var empty = new Bench(VoterState.fresh(A, Bench.store(A), 1));
    empty.reports(EMPTY);
    empty.stands();
    empty.hears(
        new ElectionMessage.Promise(
            C,
            Bench.store(C),
            empty.ballot(),
            new Incarnation(C, 1),
            Optional.empty(),
            at(1, 9),
            true,
            true));
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void anEmptyNodeBootstrapsWithoutAnUnreachableMemberOnlyAfterAWholeTtl() {
    var empty = canvassingEmpty();
    var began = empty.now;
    empty.hears(opinion(B, round(empty), true, Bench.nothing(B)));
    while (empty.state.role() instanceof ElectionRole.PreVoting) {
      empty.ticksAfter(100);
    }
    assertThat(empty.now.minus(began))
        .isBetween(Duration.ofMillis(Bench.TTL_MS), Duration.ofMillis(Bench.TTL_MS + 200));
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aLatePromiseCompletesNoBootstrapOnceAMemberHasReportedData() {
    var empty = new Bench(VoterState.fresh(A, Bench.store(A), 1)).reports(EMPTY).stands();
    var ballot = empty.ballot();
    while (!(empty.state.role() instanceof ElectionRole.PreVoting)) {
      empty.ticksAfter(100);
    }
    empty.hears(new ElectionMessage.Opinion(C, round(empty), true, ballot.term(), able(C, 9, 1)));
    empty.hears(promise(B, ballot, Optional.empty()));
    assertThat(empty.state.voter().record()).isEmpty();
  }

  @Test
  void anEmptyNodeBootstrapsAtOnceWhenAllMembersReplyWithoutData() {
    var empty = canvassingEmpty();
    empty.hears(opinion(B, round(empty), true, Bench.nothing(B)));
    empty.hears(opinion(C, round(empty), true, Bench.nothing(C)));
    assertThat(empty.ticksAfter(1).state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aMemberThatHasNotInspectedItsDataIsAskedAgainAndCountsAsUnreachable() {
    var empty = canvassingEmpty();
    var blind = new Candidacy(C, false, Optional.empty(), false, Optional.empty(), 1, false);
    empty.hears(opinion(B, round(empty), true, Bench.nothing(B)));
    empty.hears(opinion(C, round(empty), true, blind));
    empty.ticksAfter(300);
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
    assertThat(empty.sent(C, ElectionMessage.PreVote.class)).hasSize(1);
    assertThat(empty.sent(B, ElectionMessage.PreVote.class)).isEmpty();
    empty.hears(opinion(C, round(empty), true, able(C, 9, 1)));
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void anEmptyNodeLeavesTheBootstrapToAMemberWithDataOfUnknownPosition() {
    var empty = canvassingEmpty();
    var stopped = new Candidacy(C, false, Optional.of(true), false, Optional.empty(), 1, false);
    empty.hears(opinion(C, round(empty), true, stopped));
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aStandbyWithoutARecordLeavesTheBootstrapToARunningPrimary() {
    var standby = canvassing(standby(100));
    var primary = new Candidacy(C, true, Optional.of(true), true, at(3, 100), 1, false);
    standby.hears(opinion(B, round(standby), true, Bench.nothing(B)));
    standby.hears(opinion(C, round(standby), true, primary));
    assertThat(standby.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void aStandbyWithoutARecordDoesNotBootstrapWhileAMemberWithoutAgentSendsItWal() {
    var standby = new Bench(VoterState.fresh(A, Bench.store(A), 1));
    standby.reports(streamingFrom(C)).stands();
    assertThat(standby.state.role()).isInstanceOf(ElectionRole.Idle.class);
    standby.reports(standby(100)).stands();
    assertThat(standby.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aStandbyWithoutARecordWaitsAWholeTtlForAnUnreachableMember() {
    var standby = canvassing(standby(100));
    standby.hears(opinion(B, round(standby), true, Bench.nothing(B))).ticksAfter(5_000);
    assertThat(standby.state.role()).isInstanceOf(ElectionRole.PreVoting.class);
    standby.ticksAfter(Bench.TTL_MS - 5_000);
    assertThat(standby.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aMemberWithDataWaitsForEveryOtherThatMayHaveMoreWal() {
    var starting = new Candidacy(C, false, Optional.of(true), false, Optional.empty(), 1, false);
    var uninspected = new Candidacy(C, false, Optional.empty(), false, Optional.empty(), 1, false);
    var unable = new Candidacy(C, false, Optional.of(true), false, at(3, 101), 1, false);
    for (var other : List.of(starting, uninspected, able(C, 101, 1), unable)) {
      assertThat(roleBeside(other)).as("%s", other).isInstanceOf(ElectionRole.Idle.class);
    }
    for (var other : List.of(Bench.nothing(C), able(C, 99, 1), able(C, 100, 0))) {
      assertThat(roleBeside(other)).as("%s", other).isInstanceOf(ElectionRole.Preparing.class);
    }
  }

  @Test
  void aMemberThatKnowsTheClusterIsNotWaitedFor() {
    var broken =
        new Candidacy(C, false, Optional.of(true), false, Optional.empty(), 1, false, false, true);
    assertThat(roleBeside(broken)).isInstanceOf(ElectionRole.Preparing.class);
  }

  /** The role of a standby at position 100 after a pre-vote with this reply. */
  private static ElectionRole roleBeside(Candidacy other) {
    var standby = canvassing(standby(100));
    var round = round(standby);
    standby.hears(opinion(B, round, true, Bench.nothing(B)));
    return standby.hears(opinion(C, round, true, other)).state.role();
  }

  private static Bench canvassingEmpty() {
    return canvassing(EMPTY);
  }

  /** A node without a cluster record, in its first pre-vote. */
  private static Bench canvassing(LocalPostgres local) {
    var node = new Bench(VoterState.fresh(A, Bench.store(A), 1));
    node.reports(local);
    while (!(node.state.role() instanceof ElectionRole.PreVoting)) {
      node.ticksAfter(100);
    }
    return node;
  }

  private static LocalPostgres streamingFrom(NodeId source) {
    return Bench.with(
        standby(100),
        new LocalPostgres.Replication(
            Optional.of(1L),
            Optional.empty(),
            Optional.of(new WalSource(source, 3)),
            false,
            Set.of(),
            Optional.empty()));
  }

  private static long round(Bench bench) {
    return ((ElectionRole.PreVoting) bench.state.role()).round();
  }

  @Test
  void anEmptyNodeDoesNotCampaignIfAMemberWithDataReplies() {
    var empty = canvassingEmpty();
    var round = round(empty);
    empty.hears(opinion(B, round, true, Bench.nothing(B)));
    empty.hears(opinion(C, round, true, able(C, 9, 1)));
    assertThat(empty.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  private static Candidacy able(NodeId node, long lsn, int priority) {
    return new Candidacy(node, true, Optional.of(true), false, at(3, lsn), priority, false);
  }

  private static Optional<Position> at(int timeline, long lsn) {
    return Optional.of(new Position(timeline, new Lsn(lsn)));
  }

  @Test
  void theSurvivorOfAMajorityRecoveryBootstrapsWithoutWaitingForMoreWal() {
    var first = new Bench(VoterState.fresh(A, Bench.store(A), 1)).reports(EMPTY).stands();
    first.hears(promise(B, first.ballot(), Optional.empty()));
    assertThat(first.state.voter().record().orElseThrow().systemIdentifier()).isEmpty();
    var survivor =
        new Bench(MajorityRecovery.of(first.state.voter(), Bench.known(A))).reports(standby(100));
    var round = round(survivor.ticksAfter(2 * Bench.TTL_MS));

    // c has missed the recovery, and so cannot campaign.
    var ahead = new Candidacy(C, false, Optional.of(true), false, at(3, 101), 1, false);
    survivor.hears(opinion(C, round, true, ahead)).hears(opinion(B, round, true, Bench.nothing(B)));

    assertThat(survivor.state.role()).isInstanceOf(ElectionRole.Leading.class);
  }
}
