package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The leader a has died, and b lacks WAL that c has, which must not be promoted. */
@SuppressWarnings("NullAway.Init")
class FetchTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final EtcdBench bench = new EtcdBench();
  private EtcdBench.Node a;
  private EtcdBench.Node b;
  private EtcdBench.Node c;

  private void leaderDies(SyncMode mode) {
    bench.mode = mode;
    a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.promotes();
    a.asks(new RecordChange.Identify(CLUSTER));
    b = bench.starts("b", standby(2, 100));
    c = bench.starts("c", standby(2, 100));
    c.tags = new Tags(Map.of("nofailover", true));
    c.reports(local(false, 300, Optional.empty(), false));
    bench.passes(SECOND);
    if (mode != SyncMode.OFF) {
      var members = mode == SyncMode.QUORUM ? Set.of(a.id, b.id, c.id) : Set.of(a.id, c.id);
      var set = members.stream().map(Incarnation::ofMember).collect(Collectors.toSet());
      a.asks(new RecordChange.SetSyncSet(Optional.of(new SyncSet(set, 2))));
    }
    bench.passes(SECOND);
    bench.nodes.remove(a.id);
  }

  private ElectionOrders orders() {
    return b.machine.electionView(b.state, bench.now).orders();
  }

  private void assertFetches() {
    assertThat(b.leads()).isFalse();
    assertThat(orders().fenceFor()).isPresent();
    assertThat(orders().fetch())
        .contains(new ElectionOrders.Fetch(c.id, new Position(2, new Lsn(300))));
  }

  private void fencedAt(long end, boolean fetching) {
    b.reports(local(true, end, Optional.of(b), fetching));
  }

  private static LocalPostgres local(
      boolean promotable, long end, Optional<EtcdBench.Node> fenced, boolean fetching) {
    var it = standby(2, end);
    return new LocalPostgres(
        promotable,
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        new LocalPostgres.Replication(
            Optional.empty(),
            fenced.map(node -> EtcdRecord.ballot(1, node.id)),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty(),
            Optional.empty(),
            false,
            fetching,
            Optional.empty(),
            Optional.empty()));
  }

  private void force(boolean fetches) {
    leaderDies(SyncMode.QUORUM);
    bench.passes(TTL.plus(SECOND));
    b.takes(new EtcdInput.Force(bench.now, fetches));
    bench.passes(SECOND);
  }

  @Test
  void theCandidateLeadsOnlyWithAllWalOfTheOtherStandby() {
    leaderDies(SyncMode.QUORUM);
    bench.passes(TTL.plus(SECOND));
    assertFetches();

    fencedAt(299, false);
    bench.passes(Duration.ofMinutes(1));
    assertFetches();

    fencedAt(300, false);
    assertThat(bench.untilLeads(b)).isLessThan(SECOND);
    assertThat(orders().fetch()).isEmpty();
  }

  @Test
  void theProofIsRepeatedAfterTheFetch() {
    leaderDies(SyncMode.QUORUM);
    bench.passes(TTL.plus(SECOND));
    c.confirms = true;

    fencedAt(300, false);
    bench.passes(TTL);

    assertThat(b.leads()).isFalse();
  }

  @Test
  void aStandbyThatMayBePromotedGoesFirstForAWhile() {
    leaderDies(SyncMode.QUORUM);
    c.tags = Tags.NONE;
    bench.passes(TTL.plus(SECOND));
    assertThat(orders().fetch()).isEmpty();

    bench.passes(TTL);
    assertFetches();
  }

  @Test
  void inPriorityModeAMemberOutsideTheSetFetchesAndJoinsIt() {
    leaderDies(SyncMode.PRIORITY);
    bench.passes(TTL.plus(SECOND));
    assertFetches();

    fencedAt(300, false);
    bench.untilLeads(b);

    assertThat(bench.store.keys().sync().value())
        .contains(new SyncKey(Optional.of(b.id), Set.of(a.id, c.id), 0));
  }

  @Test
  void aLeaderWhoseMemberKeyExpiresFirstIsNotTakenForPatroni() {
    leaderDies(SyncMode.PRIORITY);
    var _ = bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Withdraw(a.id))));

    bench.passes(TTL.plus(SECOND));

    assertFetches();
  }

  @Test
  void besidePatroniOnlyAMemberOfTheSetIsPromoted() {
    leaderDies(SyncMode.PRIORITY);
    c.announcesLikePatroni();
    fencedAt(300, false);

    bench.passes(Duration.ofMinutes(1));

    assertThat(b.state.because()).contains("was not a synchronous standby");
  }

  @Test
  void aForcedCandidateLeadsAfterTenSecondsWithoutProgress() {
    force(true);
    fencedAt(100, false);
    bench.passes(SECOND.multipliedBy(9));
    assertFetches();

    assertThat(bench.untilLeads(b)).isBetween(SECOND, SECOND.multipliedBy(2));
  }

  @Test
  void aForcedFetchContinuesWhileItMakesProgress() {
    force(true);
    fencedAt(100, false);
    fencedAt(100, true);
    bench.passes(SECOND.multipliedBy(12));
    assertThat(orders().fetch()).as("interrupted, to measure it").isEmpty();
    assertThat(b.leads()).isFalse();

    fencedAt(200, false);
    bench.passes(SECOND.multipliedBy(9));
    assertFetches();

    fencedAt(300, false);
    assertThat(bench.untilLeads(b)).isLessThan(SECOND);
  }

  @Test
  void inAStoppedClusterAForcedCandidateFetchesAndBecomesTheLastLeader() {
    leaderDies(SyncMode.QUORUM);
    Map<String, Object> stop = Map.of("pause", true, "stopped_leader", "a");
    var _ = bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Configure(stop))));
    bench.passes(TTL.plus(SECOND));
    assertThat(c.machine.electionView(c.state, bench.now).orders().fenceFor()).isEmpty();

    b.takes(new EtcdInput.Force(bench.now, true));
    bench.passes(SECOND);

    assertThat(c.machine.electionView(c.state, bench.now).orders().fenceFor()).isPresent();
    assertFetches();

    fencedAt(300, false);
    bench.untilLeads(b);
    assertThat(bench.store.keys().config().value().orElseThrow())
        .containsEntry("stopped_leader", "b");
  }

  /** It could be promoted, but none of its attempts to take the key arrives. */
  private void cNeverTakesTheKey(SyncMode mode, long end) {
    leaderDies(mode);
    c.tags = Tags.NONE;
    c.late = EtcdBench.has(EtcdChange.PutLeader.class);
    c.reports(local(true, end, Optional.empty(), false));
  }

  /** Another member takes the key, and releases it without having served. */
  private void keyFlaps() {
    var _ = bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.PutLeader("z", 0))));
    bench.passes(SECOND);
    var last =
        bench.store.keys().status().value().orElseThrow().withLease(Optional.of(Duration.ZERO));
    var _ =
        bench.store.write(
            new EtcdWrite(
                List.of(),
                List.of(new EtcdChange.PutStatus(last), new EtcdChange.Delete(EtcdKey.LEADER))));
    bench.passes(SECOND);
  }

  @Test
  void afterADeferralWalIsGivenUpOnlyOnceItsFetchMakesNoProgress() {
    cNeverTakesTheKey(SyncMode.OFF, 300);
    bench.passes(TTL.plusSeconds(13));
    for (var end = 100; end < 200; end += 20) {
      assertFetches();
      fencedAt(end, false);
      bench.passes(SECOND.multipliedBy(9));
    }

    assertThat(bench.untilLeads(b)).isBetween(SECOND, SECOND.multipliedBy(2));
  }

  @Test
  void beyondTheLagLimitTheFetchGoesOnAndNamesTheWayOut() {
    cNeverTakesTheKey(SyncMode.OFF, 1101);

    bench.passes(Duration.ofMinutes(2));

    assertThat(b.leads()).isFalse();
    assertThat(b.state.because()).contains("WAL from c", "`matriarch failover --candidate b`");
  }

  @Test
  void aFlappingKeyRestartsNeitherTheDeferralNorTheFetch() {
    cNeverTakesTheKey(SyncMode.OFF, 300);
    bench.passes(TTL.plus(SECOND));
    var flaps = 0;

    while (!b.leads() && flaps < 30) {
      keyFlaps();
      flaps++;
    }

    assertThat(flaps).as("11 s of deferral, and 10 s without progress").isBetween(10, 12);
  }

  @Test
  void aFlappingKeyDoesNotRestartTheHeadStart() {
    cNeverTakesTheKey(SyncMode.QUORUM, 300);
    bench.passes(TTL.plus(SECOND));

    keyFlaps();
    assertThat(orders().fetch()).isEmpty();
    keyFlaps();
    keyFlaps();

    assertFetches();
  }

  @Test
  void anOperatorCanSkipTheFetch() {
    force(false);
    assertThat(b.leads()).isTrue();
  }
}
