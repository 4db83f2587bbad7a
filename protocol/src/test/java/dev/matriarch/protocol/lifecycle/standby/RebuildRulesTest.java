package dev.matriarch.protocol.lifecycle.standby;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Member a is the former primary, b the leader, and c the other standby. */
class RebuildRulesTest {
  private static final Optional<Endpoint> ADDRESS = Optional.of(new Endpoint("10.0.0.3", 5432));
  private static final MemberStatus LEADER =
      Statuses.primary(B, new Endpoint("10.0.0.2", 5432), Samples.TIMELINE);
  private static final long TIMEOUT_SECONDS = SyncPolicy.CATCH_UP_TIMEOUT.toSeconds();
  private static final long STALL_SECONDS = 3;

  private final DrivenNode node = new DrivenNode();

  @ParameterizedTest
  @EnumSource(names = {"REWIND", "CLONE"})
  void aDivergedMemberWaitsUntilTheSetNoLongerNamesIt(Rejoin rejoin) {
    diverge(rejoin, record(A, B, C), replaying(0));
    assertThat(node.state.work().isIdle()).isTrue();
    assertThat(RebuildRules.condition(node.state).orElseThrow().text())
        .startsWith("waiting for c to replace this member in the synchronous set");

    node.lease(new LeaseView.Theirs(B, record(B, C)));

    assertThat(node.state.work().rebuildsData()).isTrue();
    assertThat(RebuildRules.condition(node.state)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"REBUILD", "REBUILD_IN_PLACE", "REBUILD_FROM_LEADER"})
  void aRequestedReinitializationWaitsToo(NodeTask task) {
    request(task);
    assertThat(node.state.work().isIdle()).isTrue();

    node.lease(new LeaseView.Theirs(B, record(B, C)));

    assertThat(node.state.work().busy()).contains(Operation.CLONE);
  }

  @Test
  void aMemberThatIsElectedWhileItWaitsForgetsTheRequest() {
    request(NodeTask.REBUILD);

    node.leads(record(A, B, C));

    assertThat(node.state.tasks().asked()).isEmpty();
  }

  @Test
  void withEtcdInModeOnAMemberWaitsUntilTheLeaderHasASynchronousStandby() {
    var etcd =
        Samples.record(5, B, Samples.TIMELINE).withConfig(Map.of("synchronous_mode", "on"), 5_000);
    var leader = Incarnation.ofMember(B);
    diverge(
        Rejoin.REWIND, etcd.withSync(Optional.of(new SyncSet(Set.of(leader), 1))), replaying(0));
    assertThat(node.state.work().isIdle()).isTrue();

    var joined = new SyncSet(Set.of(leader, Incarnation.ofMember(C)), 2);
    node.lease(new LeaseView.Theirs(B, etcd.withSync(Optional.of(joined))));

    assertThat(node.state.work().rebuildsData()).isTrue();
  }

  @Test
  void theStandbysOfALeaderThatIsAloneInTheSetAreNotAllRewoundAtOnce() {
    var alone = new SyncSet(Set.of(new Incarnation(B, 1)), 1);
    var rewind = new Rebuilding(true, B, "it has diverged", Rebuilding.Amount.UNKNOWN);
    var other = new StatusBuilder(C).postgres(ADDRESS).rebuilding(Optional.of(rewind)).build();

    diverge(Rejoin.REWIND, Samples.quorumRecord(B, alone), other);

    assertThat(node.state.work().isIdle()).isTrue();
  }

  @Test
  void anEmptyDataDirectoryIsClonedAtOnce() {
    node.members(LEADER, replaying(0));
    node.lease(new LeaseView.Theirs(B, record(A, B, C)));

    node.see(new Observation.Seen.NoData(true, false, false));

    assertThat(node.state.work().busy()).contains(Operation.CLONE);
  }

  @Test
  void theCloneAfterAManualPromotionSaysSo() {
    node.members(LEADER, replaying(0));
    node.lease(new LeaseView.Theirs(B, record(A, B, C)));

    node.see(new Observation.Seen.NoData(true, false, false, true));

    assertThat(node.state.work().rebuilding().orElseThrow().because()).contains("manual promotion");
  }

  @Test
  void withOnlyAWitnessBesideTheLeaderNothingWaits() {
    diverge(Rejoin.REWIND, record(A, B), Statuses.of(C));

    assertThat(node.state.work().busy()).contains(Operation.REWIND);
  }

  @Test
  void aStandbyThatCannotBeSynchronousIsNotAwaited() {
    var nosync = new Tags(Map.of("nosync", true));
    diverge(Rejoin.REWIND, record(A, B), standby(0).tags(nosync).build());

    assertThat(node.state.work().busy()).contains(Operation.REWIND);
  }

  @Test
  void theWaitForAStandbyThatKeepsCatchingUpEndsAtTheTimeout() {
    assertThat(secondsUntilRewind(RebuildRulesTest::replaying)).isEqualTo(TIMEOUT_SECONDS);
  }

  @Test
  void theWaitEndsSoonIfTheStandbyMakesNoProgress() {
    assertThat(secondsUntilRewind(_ -> replaying(0))).isEqualTo(STALL_SECONDS);
  }

  @Test
  void aConnectedStandbyIsAwaitedAlthoughItsPositionDoesNotAdvance() {
    var connected = standby(0).streaming().build();

    assertThat(secondsUntilRewind(_ -> connected)).isEqualTo(TIMEOUT_SECONDS);
  }

  @Test
  void aVoterThatHasNotReportedIsAwaitedBriefly() {
    assertThat(secondsUntilRewind(_ -> LEADER)).isEqualTo(STALL_SECONDS);
  }

  @Test
  void aMemberThatIsBeingRewoundIsAwaited() {
    var rewind = new Rebuilding(true, B, "it has diverged", Rebuilding.Amount.UNKNOWN);
    var status = new StatusBuilder(C).postgres(ADDRESS).rebuilding(Optional.of(rewind)).build();

    assertThat(secondsUntilRewind(_ -> status)).isEqualTo(TIMEOUT_SECONDS);
  }

  @Test
  void ofTwoWaitingMembersTheFirstByNameBegins() {
    assertThat(secondsUntilRewind(_ -> waiting(C))).isZero();
  }

  @Test
  void theTimeoutOfTheSecondRunsOnlyOnceTheFirstHasStoppedWaiting() {
    var first = new NodeId("0");
    var lastWaits = 2 * TIMEOUT_SECONDS;

    var seconds = secondsUntilRewind(it -> it <= lastWaits ? waiting(first) : Statuses.of(first));

    assertThat(seconds).isBetween(lastWaits + 1, lastWaits + 1 + STALL_SECONDS);
  }

  /** The agent of the first member keeps restarting, and each time begins its own wait anew. */
  @Test
  void aMemberThatWaitsAgainAndAgainDelaysTheSecondOnlyForSoLong() {
    var first = new NodeId("0");

    assertThat(secondsUntilRewind(it -> it % 3 == 2 ? Statuses.of(first) : waiting(first)))
        .isEqualTo(3 * TIMEOUT_SECONDS);
  }

  /** {@code other} gives the status of a third member for each second. */
  private long secondsUntilRewind(IntFunction<MemberStatus> other) {
    diverge(Rejoin.REWIND, record(A, B, C), other.apply(0));
    var seconds = 0;
    while (node.state.work().isIdle() && seconds < 100) {
      node.now = node.now.plus(Duration.ofSeconds(1));
      node.members(LEADER, other.apply(++seconds));
    }
    assertThat(node.state.work().busy()).contains(Operation.REWIND);
    return seconds;
  }

  private void diverge(Rejoin rejoin, ClusterRecord record, MemberStatus other) {
    node.members(LEADER, other);
    node.lease(new LeaseView.Theirs(B, record));
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(node.state.work().busy()).contains(Operation.COMPARE_WAL);
    node.end(
        new OperationResult.Learned.WalCompared(
            rejoin, new OperationResult.Against(B, record.term()), Optional.empty()));
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
  }

  private void request(NodeTask task) {
    node.members(LEADER, replaying(0));
    node.lease(new LeaseView.Theirs(B, record(A, B, C)));
    node.take(new NodeInput.TaskAsked(node.now, task));
    node.see(Samples.streaming(Samples.TIMELINE));
    assertThat(node.state.work().busy()).contains(Operation.STOP);
    node.end();
    node.see(Samples.down(Instance.Shutdown.STANDBY));
  }

  private static ClusterRecord record(NodeId... set) {
    var members = Stream.of(set).map(it -> new Incarnation(it, 1)).collect(Collectors.toSet());
    return Samples.quorumRecord(B, new SyncSet(members, 2));
  }

  private static StatusBuilder standby(long replayed) {
    return new StatusBuilder(C)
        .running(PgRole.REPLICA, Samples.TIMELINE - 1)
        .postgres(ADDRESS)
        .received(1000)
        .replayed(replayed);
  }

  private static MemberStatus replaying(long replayed) {
    return standby(replayed).build();
  }

  private static MemberStatus waiting(NodeId member) {
    return MemberStatus.builder(member)
        .postgres(ADDRESS)
        .conditions(Optional.of(List.of(ConditionCode.REBUILD_WAITING.of("waiting"))))
        .build();
  }
}
