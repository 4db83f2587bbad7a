package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.empty;
import static dev.matriarch.protocol.etcd.EtcdBench.has;
import static dev.matriarch.protocol.etcd.EtcdBench.primary;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Which member may take the leader key in synchronous mode. */
class SynchronousLeadershipTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofSeconds(30);

  private final EtcdBench bench = new EtcdBench();

  /** A leads, and commits wait for {@code copies} of {@code members}. */
  private EtcdBench.Node settled(SyncMode mode, int copies, String... members) {
    bench.mode = mode;
    var a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.promotes();
    a.asks(new RecordChange.Identify(CLUSTER));
    bench.starts("b", standby(2, 100));
    bench.starts("c", standby(2, 100));
    bench.passes(SECOND);
    var asked = a.asks(new RecordChange.SetSyncSet(Optional.of(set(copies, members))));
    bench.passes(SECOND);
    assertThat(a.verdicts.get(asked)).isInstanceOf(Verdict.Chosen.class);
    return a;
  }

  private static SyncSet set(int copies, String... members) {
    return new SyncSet(
        Arrays.stream(members)
            .map(NodeId::new)
            .map(Incarnation::ofMember)
            .collect(Collectors.toSet()),
        copies);
  }

  private static SyncKey key(int quorum, String leader, String... standbys) {
    return new SyncKey(
        Optional.of(new NodeId(leader)),
        Arrays.stream(standbys).map(NodeId::new).collect(Collectors.toSet()),
        quorum);
  }

  private EtcdBench.Node node(String name) {
    return Objects.requireNonNull(bench.nodes.get(new NodeId(name)));
  }

  private void dies(String name) {
    bench.nodes.remove(new NodeId(name));
  }

  private Optional<SyncKey> stored() {
    return bench.store.keys().sync().value();
  }

  private ClusterRecord record(EtcdBench.Node node) {
    return node.machine.view(node.state, bench.now).known().orElseThrow();
  }

  private ElectionOrders orders(EtcdBench.Node node) {
    return node.machine.electionView(node.state, bench.now).orders();
  }

  private static boolean isOfSet(EtcdWrite write) {
    return has(EtcdChange.PutSync.class).test(write);
  }

  @Test
  void allMembersReadTheSetThatTheLeaderHasWritten() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");

    assertThat(stored()).contains(key(1, "a", "b", "c"));
    assertThat(record(a).sync()).contains(set(2, "a", "b", "c"));
    assertThat(record(node("b")).sync()).contains(set(2, "a", "b", "c"));
  }

  @Test
  void asynchronousModeHasNoKey() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");

    a.asks(new RecordChange.SetSyncSet(Optional.empty()));

    assertThat(bench.store.keys().sync().modified()).isZero();
  }

  /** Otherwise the planner would continue without knowing which set is in effect. */
  @Test
  void aChangeWhoseAnswerIsLostIsNotGivenUpWhileTheNodeLeads() {
    var a = settled(SyncMode.PRIORITY, 2, "a", "b");
    a.late = SynchronousLeadershipTest::isOfSet;
    var asked = a.asks(new RecordChange.SetSyncSet(Optional.of(set(1, "a"))));

    bench.passes(Duration.ofSeconds(15));
    assertThat(a.verdicts).doesNotContainKey(asked);

    a.late = _ -> false;
    bench.passes(SECOND);
    assertThat(a.verdicts.get(asked)).isInstanceOf(Verdict.Chosen.class);
    assertThat(a.arrives()).allMatch(EtcdWrite.Outcome.Refused.class::isInstance);
    assertThat(stored()).contains(key(0, "a"));
  }

  @Test
  void aSetThatWasPlannedInAnEarlierTermIsRefused() {
    var a = settled(SyncMode.PRIORITY, 2, "a", "b");
    var asked =
        a.asks(
            new RecordChange.SetSyncSet(
                Optional.of(set(2, "a", "c")), Optional.of(EtcdRecord.ballot(1, a.id))));
    bench.passes(SECOND);

    assertThat(a.verdicts.get(asked)).isInstanceOf(Verdict.Refused.class);
    assertThat(stored()).contains(key(0, "a", "b"));
  }

  private void switchOverToUnreadyMember() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");
    a.reports(standby(2, 100));
    node("c").reports(LocalPostgres.UNKNOWN);
    a.takes(
        new EtcdInput.GiveUp(
            bench.now, Optional.of(node("c").id), a.local.position(), Optional.empty()));
  }

  @Test
  void aSwitchoverWaitsForACandidateThatIsStillBeingFenced() {
    switchOverToUnreadyMember();
    bench.passes(SECOND);
    assertThat(node("b").leads()).isFalse();

    node("c").reports(standby(2, 100));
    assertThat(bench.untilLeads(node("c"))).isLessThan(SECOND);
  }

  @Test
  void anotherMemberLeadsIfTheCandidateStaysUnready() {
    switchOverToUnreadyMember();
    bench.passes(SECOND.multipliedBy(3));

    assertThat(node("a").leads() || node("b").leads()).isTrue();
  }

  @Test
  void aDelayedChangeOfTheSetByAFormerLeaderIsRefused() {
    var a = settled(SyncMode.PRIORITY, 2, "a", "b");
    a.late = SynchronousLeadershipTest::isOfSet;
    a.asks(new RecordChange.SetSyncSet(Optional.of(set(2, "a", "c"))));
    dies("a");
    bench.untilLeads(node("b"));

    assertThat(a.arrives()).isNotEmpty().allMatch(EtcdWrite.Outcome.Refused.class::isInstance);
    assertThat(stored()).contains(key(0, "b", "a"));
  }

  @Test
  void onlyAStandbyForWhichCommitsWaitedLeads() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    node("c").reports(standby(2, 150));
    dies("a");

    bench.untilLeads(node("b"));

    assertThat(node("c").leads()).isFalse();
  }

  @Test
  void aMemberThatMayLackCommitsDoesNotLead() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    dies("a");
    dies("b");

    bench.passes(LONG);

    assertThat(node("c").leads()).isFalse();
    assertThat(node("c").state.because()).contains("this member was not a synchronous standby");
  }

  @Test
  void aPreviousMemberOfTheSetReplacesAWinnerThatDiesAtOnce() {
    settled(SyncMode.PRIORITY, 3, "a", "b", "c");
    node("b").reports(standby(2, 150));
    dies("a");
    bench.untilLeads(node("b"));
    assertThat(stored()).contains(key(0, "b", "a", "c"));

    dies("b");

    bench.untilLeads(node("c"));
  }

  /** Patroni would promote a listed standby to the timeline that this leader has taken. */
  @Test
  void besidePatroniANewLeaderIsAloneInTheSetBeforeItsPostgresqlIsPromoted() {
    settled(SyncMode.PRIORITY, 3, "a", "b", "c");
    node("c").announcesLikePatroni();
    bench.passes(SECOND.multipliedBy(2));
    node("b").reports(standby(2, 150));
    dies("a");

    bench.untilLeads(node("b"));

    assertThat(node("b").local.primaryOn()).isEmpty();
    assertThat(record(node("b")).sync()).contains(set(1, "b"));
  }

  /** The last leader has every acknowledged commit. */
  @Test
  void theLastLeaderMayLeadWithoutAnyOtherMember() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");
    a.reports(standby(2, 150));
    dies("b");
    dies("c");
    bench.store.revoke(bench.store.keys().leader().orElseThrow().lease());

    bench.untilLeads(a);
  }

  @Test
  void theMemberWithTheMostWalInAReadQuorumLeads() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    node("c").reports(standby(2, 150));
    dies("a");

    bench.untilLeads(node("c"));

    assertThat(record(node("c")).sync()).contains(set(2, "a", "b", "c"));
    assertThat(stored()).contains(key(1, "c", "a", "b"));
  }

  @Test
  void aSingleSurvivorOfAQuorumOfThreeDoesNotLead() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    dies("a");
    dies("b");

    bench.passes(LONG);

    assertThat(node("c").leads()).isFalse();
    assertThat(node("c").state.because()).contains("too few synchronous standbys");
  }

  /** Such a standby could confirm commits to the old leader after it has reported its position. */
  @Test
  void aStandbyThatStillReceivesWalDoesNotCountForTheReadQuorum() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    node("b").confirms = true;
    node("c").reports(standby(2, 150));
    dies("a");

    bench.passes(LONG);
    assertThat(node("c").leads()).isFalse();

    node("b").confirms = false;
    assertThat(bench.untilLeads(node("c"))).isLessThan(SECOND);
  }

  /**
   * The older timeline is longer, but counts only up to the fork, which is not in the history yet.
   */
  @Test
  void aNewerTimelineWinsAgainstAHigherLsnOnAnOlderOne() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    node("b").reports(standby(2, 110));
    node("c").reports(standby(1, 150));
    dies("a");

    bench.untilLeads(node("b"));

    assertThat(node("c").leads()).isFalse();
  }

  @Test
  void standbysAreFencedWhileThereIsNoLeader() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");
    assertThat(orders(node("b")).fenceFor()).isEmpty();
    dies("a");
    dies("c");

    bench.passes(TTL.plus(SECOND));
    assertThat(orders(node("b")).fenceFor()).isPresent();

    node("b").reports(primary(2, 100));
    assertThat(orders(node("b")).fenceFor()).as("a primary ends with its lease").isEmpty();
    assertThat(orders(a).fenceFor()).isEmpty();
  }

  @Test
  void dataIsIdentifiedByItsMemberNameInsteadOfANumber() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    var b = node("b");

    b.reports(numbered(0x1234, 100));
    assertThat(orders(b).incarnation()).contains(Incarnation.OF_MEMBER);

    b.reports(numbered(Incarnation.OF_MEMBER, 100));
    assertThat(orders(b).incarnation()).isEmpty();
  }

  @Test
  void aCopyIsPromotedOnlyByAnOperator() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    dies("a");
    var b = bench.starts("b", numbered(Incarnation.COPY, 90));

    bench.passes(LONG);

    assertThat(b.state.because()).contains("has not caught up with a leader");
    assertThat(orders(b).incarnation()).isEmpty();
    assertThat(b.machine.isRival(b.state)).isFalse();
    b.takes(new EtcdInput.Force(bench.now, true));
    bench.untilLeads(b);
    assertThat(orders(b).incarnation()).contains(Incarnation.OF_MEMBER);
  }

  @Test
  void aCopyDoesNotResumeTheLeadershipOfItsMember() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    dies("b");
    var a = bench.starts("a", numbered(Incarnation.COPY, 90));

    bench.passes(LONG);

    assertThat(a.leads()).isFalse();
    assertThat(node("c").state.because()).contains("too few synchronous standbys");
  }

  @Test
  void aFailoverToACopyIsRememberedUntilTheLeaderKeyOfItsMemberHasExpired() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    dies("b");
    var earlier = node("a").state.memory().orElseThrow().keys().leader();
    var a = bench.starts("a", numbered(Incarnation.COPY, 90));
    bench.passes(Duration.ofSeconds(1));
    assertThat(a.state.because()).contains("the leader key has this member's name");

    a.takes(new EtcdInput.Force(bench.now, true));
    bench.passes(Duration.ofMillis(500));
    assertThat(a.leads()).isFalse();

    bench.untilLeads(a);
    assertThat(a.state.memory().orElseThrow().keys().leader().orElseThrow().created())
        .isGreaterThan(earlier.orElseThrow().created());
  }

  @Test
  void aCopyCountsOnceItHasWhatTheLeaderHadWhenItConnected() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    var b = node("b");
    leaderHas(200);
    streams(b, Incarnation.OF_MEMBER, 100, 100);

    streams(b, Incarnation.COPY, 150, 200);
    streams(b, Incarnation.COPY, 199, 300);
    assertThat(orders(b).incarnation()).isEmpty();
    streams(b, Incarnation.COPY, 200, 400);

    assertThat(orders(b).incarnation()).contains(Incarnation.OF_MEMBER);
    dies("a");
    bench.untilLeads(b);
  }

  @Test
  void aCopyCatchesUpThroughAnotherStandbyOnlyOutsideTheSet() {
    var a = settled(SyncMode.QUORUM, 2, "a", "b", "c");
    var b = node("b");
    leaderHas(100);
    streamsFrom("c", b, Incarnation.COPY, 100, 100);
    assertThat(orders(b).incarnation()).isEmpty();

    a.asks(new RecordChange.SetSyncSet(Optional.of(set(2, "a", "c"))));
    bench.passes(SECOND);
    streamsFrom("c", b, Incarnation.COPY, 110, 110);
    assertThat(orders(b).incarnation()).contains(Incarnation.OF_MEMBER);
  }

  @Test
  void theLagLimitDoesNotApplyToAStandbyThatWasSeenToCatchUp() {
    var b = laggingStandbyOfADeadLeader();

    bench.untilLeads(b);

    assertThat(bench.store.keys().status().value().orElseThrow().end().bytes()).isEqualTo(100);
  }

  @Test
  void theLagLimitAppliesToDataThatHasGoneBack() {
    var b = laggingStandbyOfADeadLeader();
    b.reports(numbered(Incarnation.OF_MEMBER, 90));

    bench.passes(LONG);

    assertThat(b.state.because()).contains("exceeds maximum_lag_on_failover");
  }

  @Test
  void afterARestartTheLagLimitAppliesUntilThereIsAVoteToSpare() {
    var b = bench.starts("b", laggingStandbyOfADeadLeader().local);

    bench.passes(LONG);

    assertThat(b.state.because()).contains("exceeds maximum_lag_on_failover");
    bench.starts("a", standby(2, 90));
    bench.untilLeads(b);
  }

  private EtcdBench.Node laggingStandbyOfADeadLeader() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    leaderHas(100);
    streams(node("b"), Incarnation.OF_MEMBER, 100, 100);
    leaderHas(5000);
    dies("a");
    return node("b");
  }

  private void leaderHas(long end) {
    var a = node("a");
    a.reports(primary(2, end));
    a.takes(
        new EtcdInput.Announce(
            bench.now, new StatusBuilder(a.id).running(PgRole.PRIMARY, 2).build()));
    bench.passes(TTL);
  }

  private void streams(EtcdBench.Node node, long number, long end, long leaderEnd) {
    streamsFrom("a", node, number, end, leaderEnd);
  }

  private void streamsFrom(
      String upstream, EtcdBench.Node node, long number, long end, long leaderEnd) {
    node.reports(numbered(number, end));
    var status = StatusBuilder.standby(node.id, end).running(PgRole.REPLICA, 2).streaming();
    node.takes(
        new EtcdInput.Announce(
            bench.now,
            status
                .incarnation(number)
                .upstream(new NodeId(upstream))
                .leaderEnd(leaderEnd)
                .build()));
  }

  private static LocalPostgres numbered(long number, long end) {
    var it = standby(2, end);
    return new LocalPostgres(
        it.promotable(),
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        new LocalPostgres.Replication(
            Optional.of(number),
            Optional.empty(),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty()));
  }

  @Test
  void aSuccessorThatMayLackCommitsDoesNotLead() {
    var a = settled(SyncMode.PRIORITY, 2, "a", "b");
    var end = a.local.position().map(Position::lsn).orElseThrow();
    a.reports(standby(2, end.bytes()));

    a.takes(
        new EtcdInput.GiveUp(
            bench.now, Optional.of(new NodeId("c")), a.local.position(), Optional.empty()));
    bench.untilLeads(node("b"));

    assertThat(node("c").leads()).isFalse();
  }

  @Test
  void aManualFailoverPromotesAMemberThatMayLackCommits() {
    settled(SyncMode.PRIORITY, 2, "a", "b");
    dies("a");
    dies("b");
    bench.passes(LONG);
    bench.store.write(
        new EtcdWrite(
            List.of(),
            List.of(
                new EtcdChange.PutFailover(
                    new FailoverKey(
                        Optional.empty(), Optional.of(new NodeId("c")), Optional.empty())))));

    bench.untilLeads(node("c"));

    assertThat(stored()).contains(key(0, "c"));
  }

  /**
   * If the bootstrapping member never gets data, the old set must not exclude the remaining
   * members.
   */
  @Test
  void aNewBootstrapDeletesTheOldSet() {
    bench.mode = SyncMode.PRIORITY;
    var a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.promotes();
    a.asks(new RecordChange.SetSyncSet(Optional.of(set(1, "a"))));
    dies("a");
    var b = bench.starts("b", empty());
    bench.passes(LONG);
    b.takes(new EtcdInput.Force(bench.now, true));
    bench.untilLeads(b);

    assertThat(stored()).isEmpty();
  }

  /** A renewal that was in flight when the node took the key does not reflect that write. */
  @Test
  void aNewLeaderHasReadTheSetThatItBeginsWith() {
    settled(SyncMode.QUORUM, 2, "a", "b", "c");
    var b = node("b");
    b.whileReading =
        () -> {
          if (b.state.role() instanceof EtcdRole.Leading leading && leading.until().isZero()) {
            var lease = b.state.lease().orElseThrow().id();
            b.takes(
                new EtcdInput.Renewed(
                    bench.now, bench.now, bench.store.keepAlive(lease, bench.now)));
            assertThat(b.leads()).isFalse();
          }
        };
    dies("a");
    dies("c");
    bench.starts("c", standby(2, 90));

    bench.untilLeads(b);
  }

  /**
   * Otherwise the forced failover would apply at the next vacancy, and lose the commits made until
   * then.
   */
  @Test
  void aManualFailoverRequestIsDeletedOnceAnotherMemberLeads() {
    settled(SyncMode.QUORUM, 2, "a", "b");
    dies("a");
    dies("c");
    var order = new FailoverKey(Optional.empty(), Optional.of(new NodeId("c")), Optional.empty());
    var _ = bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(order))));

    bench.untilLeads(node("b"));

    assertThat(bench.store.keys().failover().value()).isEmpty();
  }
}
