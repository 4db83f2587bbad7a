package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.status.MemberStatus;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A switchover on real PostgreSQL: the steps before clients are interrupted, and the reply when a
 * member other than the candidate becomes the leader.
 */
@Tag("postgres")
class SwitchoverTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Incarnation DATA_OF_B = new Incarnation(B, 2);

  /** Nobody listens there. */
  private static final Endpoint NOWHERE = new Endpoint("127.0.0.1", 1);

  private static final String FAR_AHEAD = "1/0";

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost host;
  private TestAgent a;
  private ClusterRecord record;

  private ActorRef<Operator.Command> operator;
  private TestProbe<OperatorAnswer> answers;
  private Optional<Long> frozen = Optional.empty();
  private Optional<TestHost> candidate = Optional.empty();

  @BeforeEach
  void leads() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    host = new TestHost("a");
    a = new TestAgent(kit, host, hub);
    a.decides("loading the voter state file");
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(record(1, A, Optional.empty()));
    var identifier = a.systemIdentifier();
    record = record(1, A, Optional.of(identifier));
    a.leads(record, Set.of(A, B));
    a.decides("I am (a), the leader with the lock");
    a.isReady();
    var surroundings =
        new Operator.Surroundings(
            A,
            Peers.of(Map.of()),
            new AddressBook(KnownMembers.atStart(A, new TreeMap<>(), MemberList.NONE), _ -> {}),
            Set::of,
            a.view,
            a.supervisor,
            new LeadershipRef<>(a.election.ref(), it -> it),
            Optional.of(host.postgres),
            DynamicSettingsReader.read(Map.of()).settings(),
            a.scheduled,
            Optional.empty(),
            (_, _) -> new CompletableFuture<>());
    operator = kit.spawn(Operator.create(surroundings));
    answers = kit.createTestProbe();
  }

  @AfterEach
  void stop() throws Exception {
    thaw();
    kit.shutdownTestKit();
    host.close();
    if (candidate.isPresent()) {
      candidate.get().close();
    }
  }

  /** A record with a long {@code loop_wait}, so that requests do not time out on a slow host. */
  private ClusterRecord record(int term, NodeId leader, Optional<String> identifier) {
    var plain = a.record(term, leader, term, identifier);
    var config = new HashMap<>(plain.config());
    config.put("loop_wait", 60);
    return plain.withConfig(config, 5_000);
  }

  private ClusterRecord next(int term, NodeId leader) {
    return record(term, leader, record.systemIdentifier());
  }

  @Test
  void aCheckpointThatDoesNotCompleteLeavesTheLeaderAndItsSessionsAlone() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    var postmaster = host.postmaster();
    try (var client = host.connect();
        var statement = client.createStatement()) {
      freezeCheckpointer();
      ask(Optional.of(B));
      awaitCheckpoint();
      statement.execute("CREATE TABLE t AS SELECT 1 AS x");
      ask(Optional.of(B));
      assertThat(answers.receiveMessage(TestHost.PATIENCE).result()).isEqualTo(Result.BUSY);

      host.execute(
          "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query = 'CHECKPOINT'");
      assertThat(answers.receiveMessage(TestHost.PATIENCE))
          .isEqualTo(
              new OperatorAnswer(
                  Result.FAILED,
                  "Switchover failed: could not run a checkpoint: ERROR: canceling statement due to"
                      + " user request"));
      statement.execute("INSERT INTO t VALUES (2)");
    }
    thaw();
    a.decides("I am (a), the leader with the lock");
    assertThat(host.postmaster()).isEqualTo(postmaster);
    a.forgetTold(LeadershipRequest.GiveUp.class);

    ask(Optional.of(B));
    assertThat(givenUp().successor()).as("the next request is carried out").contains(B);
  }

  @Test
  void aCandidateThatFellBackDuringTheCheckpointIsRefusedAndTheLeaderStays() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    var postmaster = host.postmaster();
    freezeCheckpointer();
    ask(Optional.empty());
    awaitCheckpoint();
    said(Statuses.cutOff(DATA_OF_B, NOWHERE, FAR_AHEAD));
    answers.expectNoMessage(Duration.ZERO);
    thaw();
    assertThat(answers.receiveMessage(TestHost.PATIENCE))
        .isEqualTo(
            new OperatorAnswer(
                Result.NOT_POSSIBLE,
                "switchover is not possible: no good candidates have been found"
                    + " (b is not streaming from the leader)"));
    a.decides("I am (a), the leader with the lock");
    assertThat(host.postmaster()).isEqualTo(postmaster);
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  /** Only the original candidate is checked again, because no other was announced. */
  @Test
  void anotherOneDoesNotTakeThePlaceOfACandidateThatFellBack() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    freezeCheckpointer();
    ask(Optional.empty());
    awaitCheckpoint();
    said(Statuses.streaming(new Incarnation(C, 3), NOWHERE, FAR_AHEAD));
    said(Statuses.cutOff(DATA_OF_B, NOWHERE, FAR_AHEAD));
    thaw();
    assertThat(answers.receiveMessage(TestHost.PATIENCE).text())
        .contains("b is not streaming from the leader");
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  @Test
  void theOtherStandbyGoesOverBeforeClientsNoticeAnything() throws Exception {
    var dataOfC = new Incarnation(C, 3);
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    said(Statuses.streaming(dataOfC, NOWHERE, FAR_AHEAD));
    a.forgetTold();
    ask(Optional.of(B));
    TestHost.eventually("c is to go over", () -> a.view().self().earlyFollowers().isPresent());
    host.execute("CREATE TABLE t AS SELECT 1 AS x");
    a.forgetTold(LeadershipRequest.GiveUp.class);
    said(Statuses.candidate(dataOfC, NOWHERE, FAR_AHEAD).streaming().upstream(B).build());
    assertThat(givenUp().successor()).contains(B);
  }

  @Test
  void aStandbyThatDoesNotGoOverIsWaitedForForAMoment() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    said(Statuses.streaming(new Incarnation(C, 3), NOWHERE, FAR_AHEAD));
    ask(Optional.of(B));
    assertThat(givenUp().successor()).contains(B);
  }

  @Test
  void aSuccessorThatFallsBackMeanwhileLeavesTheLeaderWhereItIs() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    said(Statuses.streaming(new Incarnation(C, 3), NOWHERE, FAR_AHEAD));
    ask(Optional.of(B));
    TestHost.eventually("c is to go over", () -> a.view().self().earlyFollowers().isPresent());
    said(Statuses.cutOff(DATA_OF_B, NOWHERE, FAR_AHEAD));
    assertThat(answers.receiveMessage(TestHost.PATIENCE).text())
        .contains("b is not streaming from the leader");
    TestHost.eventually("c is to stay", () -> a.view().self().earlyFollowers().isEmpty());
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  @Test
  void aCandidateThatIsElectedAndNotPromotedLeavesTheOldLeaderInCharge() throws Exception {
    var hostB = new TestHost("b");
    candidate = Optional.of(hostB);
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, record));
    b.streams();
    host.execute("CREATE TABLE t AS SELECT 1 AS x");
    TestHost.eventually("b has it", () -> hostB.answers("SELECT count(*) FROM t", "1"));
    // A directory in place of this file lets b keep running, but makes its promotion fail.
    var obstacle =
        Files.createDirectory(
            hostB.postgres.resources().guardian().controlDir().resolve("reserved-timelines"));

    TestHost.eventually(
        "a sees it",
        () ->
            Optional.ofNullable(a.view().members().get(B))
                .filter(it -> it.replicationState().equals(Optional.of("streaming")))
                .isPresent());
    ask(Optional.of(B));
    assertThat(givenUp().successor()).contains(B);
    a.hears(new LeaseView.Vacant(Optional.of(record)));
    var second = next(2, B);
    b.forgetTold();
    b.leads(second, Set.of(A));
    a.hears(new LeaseView.Theirs(B, second));
    TestHost.eventually("b leads", () -> a.view().leader().equals(Optional.of(B)));
    var gone =
        b.told(
            "giving up",
            it ->
                it instanceof LeadershipRequest.GiveUp giveUp
                    ? Optional.of(giveUp)
                    : Optional.empty());
    assertThat(gone.successor()).contains(A);
    assertThat(gone.occasion()).contains("it could not be promoted");
    assertThat(hostB.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    answers.expectNoMessage(Duration.ZERO);

    b.hears(new LeaseView.Vacant(Optional.of(second)));
    a.hears(new LeaseView.Vacant(Optional.of(second)));
    var third = next(3, A);
    a.leads(third, Set.of(A, B));
    assertThat(answers.receiveMessage(TestHost.PATIENCE))
        .isEqualTo(
            new OperatorAnswer(
                Result.FAILED,
                "Switchover failed: b was elected but not promoted; a is the leader again"));
    a.decides("I am (a), the leader with the lock");
    assertThat(host.query("SELECT x FROM t")).isEqualTo("1");
    assertThat(host.query("SELECT pg_is_in_recovery()")).isEqualTo("f");

    Files.delete(obstacle);
    b.hears(new LeaseView.Theirs(A, third));
    host.execute("INSERT INTO t VALUES (2)");
    TestHost.eventually("b follows", () -> hostB.answers("SELECT count(*) FROM t", "2"));
  }

  @Test
  void aCandidateThatDoesNotWinLeavesTheOldLeaderInCharge() throws Exception {
    handedOver();
    a.hears(new LeaseView.Vacant(Optional.of(record)));
    a.leads(next(2, A), Set.of(A));
    assertThat(answers.receiveMessage(TestHost.PATIENCE))
        .isEqualTo(
            new OperatorAnswer(
                Result.FAILED,
                "Switchover failed: b did not win the election in time; a is the leader again"));
    a.decides("I am (a), the leader with the lock");
    assertThat(host.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
  }

  @Test
  void aSwitchoverToAnUnexpectedMemberIsAnsweredOnceThatMemberIsPrimary() throws Exception {
    handedOver();
    a.hears(new LeaseView.Theirs(C, next(2, C)));
    TestHost.eventually("c leads", () -> a.view().leader().equals(Optional.of(C)));
    said(Statuses.primary(C, NOWHERE, 1));
    answers.expectNoMessage(Duration.ofMillis(200));
    said(Statuses.primary(C, NOWHERE, 2));
    assertThat(answers.receiveMessage(TestHost.PATIENCE))
        .isEqualTo(new OperatorAnswer(Result.DONE, "Switched over to \"c\" instead of \"b\""));
  }

  /** Runs the switchover until the lease is released to b. */
  private void handedOver() throws Exception {
    said(Statuses.streaming(DATA_OF_B, NOWHERE, FAR_AHEAD));
    ask(Optional.of(B));
    var gone = givenUp();
    assertThat(gone.successor()).contains(B);
    assertThat(gone.stopTook().orElseThrow()).isPositive();
    answers.expectNoMessage(Duration.ZERO);
  }

  private static SwitchoverRequest request(Optional<NodeId> to) {
    return new SwitchoverRequest(SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), to);
  }

  private void ask(Optional<NodeId> to) {
    operator.tell(new Operator.Ask(request(to), answers.ref()));
  }

  /** Publishes a member's status, and waits until the leader has received it. */
  private void said(MemberStatus status) throws Exception {
    hub.ref.tell(new Members.Publish(status));
    TestHost.eventually(
        "it is heard", () -> List.copyOf(a.view().members().values()).contains(status));
  }

  private LeadershipRequest.GiveUp givenUp() {
    return a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp found ? Optional.of(found) : Optional.empty());
  }

  private void freezeCheckpointer() throws Exception {
    frozen = Optional.of(host.process("checkpointer"));
    TestHost.signal("STOP", frozen.get());
  }

  private void awaitCheckpoint() throws Exception {
    TestHost.eventually(
        "a checkpoint is waited for",
        () ->
            host.answers(
                "SELECT count(*) FROM pg_stat_activity"
                    + " WHERE query = 'CHECKPOINT' AND state = 'active'",
                "1"));
  }

  private void thaw() throws Exception {
    if (frozen.isPresent()) {
      TestHost.signal("CONT", frozen.get());
      frozen = Optional.empty();
    }
  }
}
