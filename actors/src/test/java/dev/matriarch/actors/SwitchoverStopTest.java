package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stopping a real primary for a switchover, and the cases in which the leader keeps its lease. */
@Tag("postgres")
class SwitchoverStopTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private static final Duration SUSPICION = Duration.ofMillis(600);

  private Optional<Process> receiver = Optional.empty();
  private ActorTestKit kit;
  private TestHost host;
  private TestAgent.Hub hub;
  private TestAgent a;
  private TestProbe<OperatorAnswer> answers;
  private ClusterRecord record;

  @BeforeEach
  void leads() throws Exception {
    kit = TestSystem.create();
    host = new TestHost("a");
    hub = new TestAgent.Hub(kit);
    a = new TestAgent(kit, host, hub);
    answers = kit.createTestProbe();
    a.decides("loading the voter state file");
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    record = a.record(1, A, 1, Optional.of(identifier));
    a.leads(record, Set.of(A, B));
    a.decides("I am (a), the leader with the lock");
    a.isReady();
  }

  @AfterEach
  void stop() throws Exception {
    receiver.ifPresent(Process::destroyForcibly);
    kit.shutdownTestKit();
    host.close();
  }

  @Test
  void thePrimaryStopsAndReleasesTheLeaseWithItsEndOfWal() throws Exception {
    var written = Lsn.parse(host.query("SELECT pg_current_wal_insert_lsn()"));
    handOver();
    var giveUp =
        a.told(
            "giving up",
            it ->
                it instanceof LeadershipRequest.GiveUp found
                    ? Optional.of(found)
                    : Optional.empty());
    assertThat(giveUp.successor()).contains(B);
    assertThat(giveUp.upTo().orElseThrow().timeline()).isEqualTo(1);
    assertThat(giveUp.upTo().orElseThrow().lsn()).isGreaterThanOrEqualTo(written);
    answers.expectNoMessage();
  }

  /** The others may receive this status before they learn that the lease was released. */
  @Test
  void theEarlyFollowersArePublishedUntilAnotherMemberLeads() throws Exception {
    var followers = new EarlyFollowers(B, Set.of(new NodeId("c")));
    streams(new NodeId("c"));
    handOver();
    a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp ? Optional.of(it) : Optional.empty());
    a.hears(new LeaseView.Vacant(Optional.of(record)));
    a.decides("no leader");
    assertThat(a.view().self().earlyFollowers()).contains(followers);
    a.hears(new LeaseView.Theirs(B, a.record(2, B, 2, record.systemIdentifier())));
    TestHost.eventually("b leads", () -> a.view().leader().equals(Optional.of(B)));
    assertThat(a.view().self().earlyFollowers()).contains(followers);
    hub.ref.tell(new Members.Publish(Statuses.primary(B, new Endpoint("127.0.0.1", 1), 2)));
    TestHost.eventually("no more", () -> a.view().self().earlyFollowers().isEmpty());
  }

  @Test
  void theOldPrimaryStaysDownWhileItWaitsForTheSuccessor() throws Exception {
    var postmaster = host.postmaster();
    handOver();
    a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp ? Optional.of(it) : Optional.empty());
    a.hears(new LeaseView.Vacant(Optional.of(record)));
    a.decides(
        "waiting before the next attempt at startup as standby: no leader; the election needs");
    TestHost.eventually(
        "a standby all the same",
        () ->
            host.hasRestartedSince(postmaster) && host.answers("SELECT pg_is_in_recovery()", "t"));
  }

  @Test
  void aSuccessorThatDoesNotAnswerIsNotHandedTo() throws Exception {
    var postmaster = host.postmaster();
    a.leads(record, Set.of(A));
    answers.expectNoMessage(SUSPICION);
    handOver();
    assertThat(answers.receiveMessage(TestHost.PATIENCE).text())
        .isEqualTo("Switchover failed: b is unreachable; a remains the leader");
    a.decides("I am (a), the leader with the lock");
    assertThat(host.postmaster()).isEqualTo(postmaster);
  }

  @Test
  void theOldPrimaryStaysLeaderIfTheSuccessorIsLostDuringTheShutdown() throws Exception {
    var postmaster = host.postmaster();
    hangingReceiver();
    host.execute("CREATE TABLE t AS SELECT 1 AS x");
    a.forgetTold();
    handOver();
    a.decides("shutdown is in progress");
    a.leads(record, Set.of(A));
    assertThat(answers.receiveMessage(TestHost.PATIENCE).text())
        .isEqualTo("Switchover failed: b is unreachable; a remains the leader");
    TestHost.eventually(
        "primary again",
        () ->
            host.hasRestartedSince(postmaster)
                && host.answers("SELECT NOT pg_is_in_recovery()", "t"));
    assertThat(host.query("SELECT timeline_id FROM pg_control_checkpoint()")).isEqualTo("1");
    assertThat(host.query("SELECT x FROM t")).isEqualTo("1");
    a.decides("I am (a), the leader with the lock");
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  /** Starts a replication client that hangs, so that the stop takes seconds. */
  private void hangingReceiver() throws Exception {
    var tools =
        ((PostgresInstallation.Search.Found) host.postgres.resources().tools().find()).tools();
    var builder =
        new ProcessBuilder(
                tools.binaries().directory().resolve("pg_receivewal").toString(),
                "--dbname=host=127.0.0.1 port=%d user=%s"
                    .formatted(host.endpoint().port(), host.settings().replication().username()),
                "--directory=" + Files.createDirectory(host.root().resolve("received")),
                "--no-loop")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("PGPASSWORD", host.settings().replication().password().orElseThrow());
    receiver = Optional.of(builder.start());
    TestHost.eventually(
        "a WAL sender",
        () ->
            host.answers(
                "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", "1"));
    new ProcessBuilder("kill", "-STOP", Long.toString(receiver.get().pid())).start().waitFor();
  }

  private void handOver() throws Exception {
    streams(B);
    var request =
        new SwitchoverRequest(SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), Optional.of(B));
    a.supervisor.tell(new Supervisor.Switch(request, false, answers.ref()));
  }

  private void streams(NodeId standby) throws Exception {
    var status =
        Statuses.streaming(new Incarnation(standby, 2), new Endpoint("127.0.0.1", 1), "1/0");
    hub.ref.tell(new Members.Publish(status));
    TestHost.eventually("it is heard", () -> a.view().members().containsKey(standby));
  }
}
