package dev.matriarch.protocol.etcd.leaving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.HeldLease;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.simulator.etcd.EtcdModel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeavingMachineTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Map<String, Object> CONFIG = Map.of("ttl", 5);

  private final EtcdModel store = new EtcdModel();
  private final LeavingMachine machine = new LeavingMachine(A);
  private Duration now = Duration.ofHours(1);
  private LeavingState state = LeavingState.started(Optional.empty(), now);
  private List<LeavingEffect> effects = List.of();
  private long lease;

  @BeforeEach
  void aLeads() {
    lease = store.grant(TTL, now).id();
    write(
        new EtcdChange.Initialize("7000000000000000001"),
        new EtcdChange.Configure(CONFIG),
        new EtcdChange.Announce(status(A), lease),
        new EtcdChange.Announce(status(B), lease));
    write(new EtcdChange.PutLeader("a", lease));
    looks(true);
  }

  private void write(EtcdChange... changes) {
    assertThat(store.write(new EtcdWrite(List.of(), List.of(changes))))
        .isInstanceOf(EtcdWrite.Outcome.Done.class);
  }

  private static MemberStatus status(NodeId node) {
    return status(node, Optional.empty());
  }

  private static MemberStatus status(NodeId node, Optional<Rebuilding> rebuilding) {
    return StatusBuilder.standby(node, 0)
        .rebuilding(rebuilding)
        .transport("pekko://matriarch@%s:7400#1".formatted(node))
        .build();
  }

  /** The node reads the keys; if it leads, it has just renewed its lease. */
  private void looks(boolean leads) {
    var keys = store.keys();
    var started = EtcdMachineState.started();
    var tenure =
        new EtcdRole.Tenure(
            keys.leader().map(LeaderKey::created).orElse(0L), lease, 1, Optional.empty());
    EtcdRole role =
        leads
            ? new EtcdRole.Leading(tenure, now.plus(TTL), Optional.empty(), Optional.empty())
            : new EtcdRole.Following(false);
    takes(
        new LeavingInput.EtcdStateChanged(
            now,
            new EtcdMachineState(
                started.local(),
                started.ownStatus(),
                started.announced(),
                Optional.of(EtcdMemory.first(keys, now)),
                Optional.of(new HeldLease(lease, TTL)),
                role,
                started.calls(),
                started.due(),
                0,
                false,
                "",
                List.of(),
                false,
                started.failsafe(),
                started.pause(),
                0,
                started.catchUp(),
                started.fetch())));
  }

  private void takes(LeavingInput input) {
    var step = machine.step(state, input);
    state = step.state();
    effects = step.effects();
  }

  private <T extends LeavingEffect> Optional<T> effect(Class<T> kind) {
    return effects.stream().filter(kind::isInstance).map(kind::cast).findFirst();
  }

  private EtcdWrite.Outcome carriesOut() {
    return store.write(effect(LeavingEffect.Write.class).orElseThrow().write());
  }

  private static ClusterRecord record(VoterSet voters) {
    return new ClusterRecord(
        1,
        Optional.of(A),
        Optional.of(A),
        1,
        voters,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        TTL.toMillis(),
        Optional.of("7000000000000000001"),
        CONFIG);
  }

  private static ElectionView mine(
      Duration until, ClusterRecord record, Set<NodeId> reachableVoters) {
    var ballot = new Ballot(1, A, new StoreId("sa"));
    return new ElectionView(
        new LeaseView.Mine(ballot, until, record),
        ElectionOrders.NONE,
        Optional.empty(),
        reachableVoters,
        false,
        false,
        Optional.empty());
  }

  private static ElectionView withEtcd(Duration until) {
    return mine(until, record(VoterSet.withUnknownStores(Set.of())), Set.of())
        .withAddressUntil(Optional.of(until));
  }

  private static ElectionView byMembers(
      Duration until, Set<NodeId> reachableVoters, SyncSet... sync) {
    var voters =
        VoterSet.withUnknownStores(Set.of())
            .with(new Voter(A, new StoreId("sa")))
            .with(new Voter(B, new StoreId("sb")));
    return mine(until, record(voters).withSync(Stream.of(sync).findFirst()), reachableVoters)
        .withAddressUntil(Optional.of(until.minus(TTL).plusSeconds(2)));
  }

  /** The node reports that it has acted on the view that it was shown. */
  private void confirms() {
    var it = state.local();
    takes(
        new LeavingInput.LocalChanged(
            now,
            new LocalPostgres(
                it.promotable(),
                it.hasData(),
                it.primaryOn(),
                it.position(),
                it.systemIdentifier(),
                it.priority(),
                it.lagMaxBytes(),
                it.replication(),
                state.shown().orElseThrow().orders().guardFor(),
                it.onLeadersSite(),
                it.generation(),
                it.hasRemains(),
                it.archivedTimeline(),
                it.releases(),
                it.followsSource())));
  }

  /**
   * Advances until the agent has restarted its actor system, with the built-in election beside
   * etcd.
   */
  private void isBeside() {
    takes(new LeavingInput.Asked(now));
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Done.class);
    looks(true);
    state = LeavingState.started(effect(LeavingEffect.Restart.class).orElseThrow().note(), now);
    takes(
        new LeavingInput.LocalChanged(
            now,
            new LocalPostgres(
                true,
                Optional.of(true),
                Optional.of(1),
                Optional.of(new Position(1, new Lsn(1))),
                Optional.of("7000000000000000001"),
                1,
                0,
                LocalPostgres.Replication.NONE)));
    takes(new LeavingInput.EtcdViewChanged(now, withEtcd(now.plus(TTL))));
    looks(true);
  }

  @Test
  void allMembersAreInvitedWithTheirAddresses() {
    takes(new LeavingInput.Asked(now));
    carriesOut();
    assertThat(store.keys().leaving().value().orElseThrow().members())
        .extractingByKeys(A, B)
        .extracting(Object::toString)
        .allMatch(it -> it.contains("7400"));
    looks(true);
    assertThat(effect(LeavingEffect.Restart.class).orElseThrow().note())
        .get()
        .satisfies(it -> assertThat(it.left()).isFalse());
  }

  @Test
  void leavingIsRefusedWhileASwitchoverWaitsOrTheClusterIsPaused() {
    assertThat(machine.obstacle(state, now)).isEmpty();
    write(
        new EtcdChange.PutFailover(
            new FailoverKey(Optional.of(A), Optional.of(B), Optional.empty())));
    looks(true);
    assertThat(machine.obstacle(state, now)).get().asString().contains("switchover");
    write(new EtcdChange.Delete(EtcdKey.FAILOVER), new EtcdChange.Configure(Map.of("pause", true)));
    looks(true);
    assertThat(machine.obstacle(state, now)).get().asString().contains("paused");
  }

  @Test
  void leavingIsRefusedWhileAMemberIsCloned() {
    var copy = new Rebuilding(false, A, "no data", Rebuilding.Amount.UNKNOWN);
    write(new EtcdChange.Announce(status(B, Optional.of(copy)), lease));
    looks(true);
    assertThat(machine.obstacle(state, now))
        .get()
        .asString()
        .startsWith("a base backup or pg_rewind is in progress on b");
    write(new EtcdChange.Announce(status(B), lease));
    looks(true);
    assertThat(machine.obstacle(state, now)).isEmpty();
  }

  /** With a different set, the members could elect a standby that lacks commits. */
  @Test
  void leavingWaitsUntilEtcdAndTheRecordHaveTheSameSynchronousSet() {
    write(new EtcdChange.PutSync(new SyncKey(Optional.of(A), Set.of(B), 0)));
    looks(true);
    isBeside();
    now = now.plusSeconds(1);
    var both = new SyncSet(Set.of(Incarnation.ofMember(A), Incarnation.ofMember(B)), 2);

    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A, B))));
    assertThat(effect(LeavingEffect.Write.class)).isEmpty();
    assertThat(state.because()).contains("standbys in etcd differ");

    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A, B), both)));
    confirms();
    write(new EtcdChange.PutSync(new SyncKey(Optional.of(A), Set.of(), 0)));
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Refused.class);
  }

  @Test
  void leavingWaitsWhileTheSetOfTheLeaderAloneWouldReleaseCommits() {
    write(new EtcdChange.PutSync(new SyncKey(Optional.of(A), Set.of(), 0)));
    looks(true);
    isBeside();
    now = now.plusSeconds(1);
    var alone = new SyncSet(Set.of(Incarnation.ofMember(A)), 1);
    takes(new LeavingInput.LocalChanged(now, primaryWaitingFor(Optional.of(alone))));

    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A, B), alone)));
    assertThat(effect(LeavingEffect.Write.class)).isEmpty();
    assertThat(state.because()).contains("waiting for a synchronous standby");

    takes(new LeavingInput.LocalChanged(now, primaryWaitingFor(Optional.empty())));
    confirms();
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Done.class);
  }

  private LocalPostgres primaryWaitingFor(Optional<SyncSet> setting) {
    var none = LocalPostgres.Replication.NONE;
    var it = state.local();
    return new LocalPostgres(
        it.promotable(),
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        new LocalPostgres.Replication(
            none.incarnation(),
            none.fencedFor(),
            none.streamsFrom(),
            false,
            Set.of(setting),
            none.proven(),
            none.covers(),
            false,
            false,
            none.confirmed(),
            none.kept()),
        it.guardedFor(),
        it.onLeadersSite(),
        it.generation(),
        it.hasRemains(),
        it.archivedTimeline(),
        it.releases(),
        it.followsSource());
  }

  @Test
  void aLeaderThatCannotSaveTheAttemptCancelsItAndAcceptsANewRequest() {
    takes(new LeavingInput.Asked(now));
    carriesOut();
    looks(true);
    assertThat(state.restarting()).isTrue();
    now = now.plusSeconds(10);
    looks(true);
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Done.class);
    assertThat(store.keys().leaving().modified()).isZero();
    now = now.plusSeconds(10);
    looks(true);
    assertThat(state.restarting()).isFalse();
    assertThat(machine.obstacle(state, now)).isEmpty();
  }

  @Test
  void onlyTheLeaderInvites() {
    looks(false);
    takes(new LeavingInput.Asked(now));
    assertThat(effect(LeavingEffect.Write.class)).isEmpty();
  }

  @Test
  void anInvitationOfAnEarlierLeaderIsVoidAndDeleted() {
    takes(new LeavingInput.Asked(now));
    carriesOut();
    write(new EtcdChange.Delete(EtcdKey.LEADER));
    write(new EtcdChange.PutLeader("a", lease));
    state = LeavingState.started(Optional.empty(), now);
    looks(true);
    assertThat(effect(LeavingEffect.Restart.class)).isEmpty();
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Done.class);
    assertThat(store.keys().leaving().modified()).isZero();
  }

  @Test
  void theMarkerWaitsForAllMembersAndForALeaseThatCoversTheGuardiansDeadline() {
    isBeside();
    now = now.plusSeconds(1);
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A))));
    assertThat(effect(LeavingEffect.Write.class)).isEmpty();
    assertThat(state.because()).contains("b is unreachable");
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plusSeconds(3), Set.of(A, B))));
    assertThat(effect(LeavingEffect.Write.class)).isEmpty();
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A, B))));
    confirms();
    assertThat(carriesOut()).isInstanceOf(EtcdWrite.Outcome.Done.class);
    assertThat(store.keys().leader().orElseThrow())
        .satisfies(it -> assertThat(it.isLeftMarker()).isTrue())
        .satisfies(it -> assertThat(it.lease()).isZero());
  }

  @Test
  void theMarkerWaitsUntilTheAddressesHaveTheElectionsDeadline() {
    isBeside();
    var ofEtcd = now.plus(TTL);
    now = now.plusSeconds(1);
    var ready = byMembers(now.plus(TTL), Set.of(A, B));
    takes(new LeavingInput.ElectionViewChanged(now, ready.withAddressUntil(Optional.empty())));
    confirms();
    assertThat(state.shown().orElseThrow().addressUntil()).contains(ofEtcd);

    takes(new LeavingInput.ElectionViewChanged(now, ready));
    assertThat(state.shown().orElseThrow().addressUntil()).isEqualTo(ready.addressUntil());
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A))));
    assertThat(state.shown().orElseThrow().addressUntil()).as("after a setback").contains(ofEtcd);
    takes(new LeavingInput.ElectionViewChanged(now, ready));
    assertThat(state.markerSent()).isFalse();

    confirms();
    assertThat(state.markerSent()).isTrue();
    assertThat(state.shown().orElseThrow().addressUntil()).isEqualTo(ready.addressUntil());
  }

  @Test
  void onceTheMarkerIsSentTheGuardianGetsTheEarlierOfBothLeases() {
    isBeside();
    now = now.plusSeconds(1);
    var own = now.plus(TTL);
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(own, Set.of(A, B))));
    confirms();
    assertThat(state.markerSent()).isTrue();
    takes(new LeavingInput.EtcdViewChanged(now, withEtcd(own.plusSeconds(2))));
    assertThat(effect(LeavingEffect.Show.class).orElseThrow().view().lease())
        .isInstanceOfSatisfying(LeaseView.Mine.class, it -> assertThat(it.until()).isEqualTo(own));
  }

  @Test
  void aDelayedMarkerIsRefusedAfterTheAttemptWasCanceled() {
    isBeside();
    now = now.plusSeconds(1);
    takes(new LeavingInput.ElectionViewChanged(now, byMembers(now.plus(TTL), Set.of(A, B))));
    confirms();
    var mark = effect(LeavingEffect.Write.class).orElseThrow().write();
    write(new EtcdChange.Delete(EtcdKey.MATRIARCH));
    assertThat(store.write(mark)).isInstanceOf(EtcdWrite.Outcome.Refused.class);
    looks(true);
    assertThat(effect(LeavingEffect.Restart.class).orElseThrow().note()).isEmpty();
  }

  @Test
  void aMemberThatHasReadTheMarkerUsesOnlyTheBuiltInElection() {
    isBeside();
    var own = byMembers(now.plus(TTL), Set.of(A, B));
    takes(new LeavingInput.ElectionViewChanged(now, own));
    assertThat(state.shown()).get().isNotEqualTo(own);
    write(new EtcdChange.PutLeader(LeaderKey.LEFT, 0));
    looks(false);
    assertThat(effect(LeavingEffect.Leave.class).orElseThrow().note().left()).isTrue();
    assertThat(effect(LeavingEffect.Show.class).orElseThrow().view()).isEqualTo(own);
    takes(new LeavingInput.EtcdViewChanged(now, withEtcd(now.plusSeconds(60))));
    assertThat(effects).isEmpty();
  }

  @Test
  void aMemberThatVotedInAnEarlierAttemptRestartsBeforeItLeavesEtcd() {
    write(
        new EtcdChange.Leave(new LeavingKey(Map.of(A, new Endpoint("a", 7400)))),
        new EtcdChange.PutLeader(LeaderKey.LEFT, 0));
    var earlier = new LeavingNote(1, Map.of(A, new Endpoint("a", 7400)), false);
    state = LeavingState.started(Optional.of(earlier), now);
    looks(false);
    assertThat(effect(LeavingEffect.Leave.class)).isEmpty();
    assertThat(effect(LeavingEffect.Restart.class).orElseThrow().note()).isEmpty();
  }

  @Test
  void aMemberThatWasLeftOutLogsTheMemberListToConfigure() {
    write(
        new EtcdChange.Leave(new LeavingKey(Map.of(B, new Endpoint("b", 7400)))),
        new EtcdChange.PutLeader(LeaderKey.LEFT, 0));
    looks(false);
    assertThat(effect(LeavingEffect.Log.class).orElseThrow().text())
        .contains("without this member", "'members: {b: b:7400}'");
  }

  @Test
  void anInvitedMemberThatCannotReachEtcdLogsTheMemberListToConfigure() {
    var note = new LeavingNote(1, Map.of(A, new Endpoint("a", 7400)), false);
    state = LeavingState.started(Optional.of(note), now);
    takes(new LeavingInput.LocalChanged(now, LocalPostgres.UNKNOWN));
    assertThat(effect(LeavingEffect.Log.class)).isEmpty();
    now = now.plusSeconds(10);
    takes(new LeavingInput.LocalChanged(now, LocalPostgres.UNKNOWN));
    assertThat(effect(LeavingEffect.Log.class).orElseThrow().text())
        .contains("etcd is unavailable", "'members: {a: a:7400}'");
  }

  @Test
  void aFollowerIsIneligibleInTheBuiltInElectionWhileEtcdIsInUse() {
    isBeside();
    assertThat(state.reportedLocal().orElseThrow().promotable()).isTrue();
    var theirs =
        new ElectionView(
            new LeaseView.Theirs(B, record(VoterSet.withUnknownStores(Set.of()))),
            ElectionOrders.NONE,
            Optional.empty(),
            Set.of(),
            false,
            false,
            Optional.empty());
    takes(new LeavingInput.EtcdViewChanged(now, theirs));
    assertThat(effect(LeavingEffect.ReportLocal.class).orElseThrow().local().promotable())
        .isFalse();
  }
}
