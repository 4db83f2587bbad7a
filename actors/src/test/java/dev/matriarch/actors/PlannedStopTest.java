package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;

/** The planned stop of a real primary, without PgBouncer. */
@Tag("postgres")
class PlannedStopTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final Endpoint NOWHERE = new Endpoint("127.0.0.1", 1);

  /** Longer than the limit for WAL senders in asynchronous mode. */
  private static final Duration PAST_THE_LIMIT = Duration.ofSeconds(7);

  enum Request {
    SWITCHOVER,
    RESTART,
    AGENT_STOP
  }

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost host;
  private TestAgent a;
  private ClusterRecord record;
  private TestProbe<OperatorAnswer> answers;
  private Optional<Long> frozen = Optional.empty();

  /** The test's patience ends before {@code pg_ctl_timeout} could end a shutdown. */
  @BeforeEach
  void leads() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    host =
        new TestHost("a", TestPlace.directory("matriarch-actors"), "", "  pg_ctl_timeout: 600\n");
    a = new TestAgent(kit, host, hub);
    answers = kit.createTestProbe();
    a.decides("loading the voter state file");
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    record = a.record(1, A, 1, Optional.of(a.systemIdentifier()));
    a.leads(record, Set.of(A, B));
    a.decides("I am (a), the leader with the lock");
    a.isReady();
    host.execute("CREATE TABLE t AS SELECT 1 AS x");
  }

  @AfterEach
  void stop() throws Exception {
    thaw();
    kit.shutdownTestKit();
    host.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"RESTART", "AGENT_STOP"})
  void clientsWriteUntilACheckpointHasCompleted(Request request) throws Exception {
    try (var client = host.connect();
        var statement = client.createStatement()) {
      freeze(host.process("checkpointer"));
      ask(request);
      TestHost.eventually(
          "a checkpoint, or the shutdown",
          () -> !client.isValid(0) || isActive("query = 'CHECKPOINT'"));
      assertThat(statement.executeUpdate("INSERT INTO t VALUES (2)")).isOne();
    }
    thaw();
    completes(request);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESTART", "AGENT_STOP"})
  void aReceiverThatRepliesButNeverConfirmsDoesNotBlockTheShutdown(Request request)
      throws Exception {
    try (var connection = replicationConnection()) {
      var start = LogSequenceNumber.valueOf(host.query("SELECT pg_current_wal_flush_lsn()"));
      var stream =
          connection
              .unwrap(PGConnection.class)
              .getReplicationAPI()
              .replicationStream()
              .physical()
              .withStartPosition(start)
              .withAutomaticFlush(false)
              .start();
      stream.setFlushedLSN(start);
      stream.forceUpdateStatus();
      var reading =
          CompletableFuture.runAsync(() -> {
            try {
              while (stream.read() != null) {
                stream.forceUpdateStatus();
              }
            } catch (SQLException _) {
              // The server has ended.
            }
          });
      host.execute("INSERT INTO t VALUES (2)");
      ask(request);
      completes(request);
      assertThat(reading).succeedsWithin(TestHost.PATIENCE);
      assertThat(stream.getLastFlushedLSN()).isEqualTo(start);
      connection.abort(Runnable::run); // close would send a message to the server, which has ended
    }
  }

  @Test
  void inAsynchronousModeAnAgentThatStopsWaitsUntilAStandbyHasAllWal() throws Exception {
    try (var standby = new TestHost("b");
        var failing = new TestHost("c")) {
      var b = new TestAgent(kit, standby, hub);
      var c = new TestAgent(kit, failing, hub);
      b.hears(new LeaseView.Theirs(A, record));
      c.hears(new LeaseView.Theirs(A, record));
      b.streams();
      c.streams();
      freeze(standby.process("walreceiver"));
      var broken = ProcessId.of((int) failing.process("walreceiver")).orElseThrow();
      broken.signal(PosixCalls.SIGSTOP);
      host.execute("INSERT INTO t VALUES (2)");
      a.forgetTold();
      ask(Request.AGENT_STOP);
      TestHost.eventually("the shutdown checkpoint", () -> host.control().equals("SHUT_DOWN"));
      // The end of this stream must not be taken for a standby that has all WAL.
      kit.stop(c.supervisor);
      broken.signal(PosixCalls.SIGKILL);
      answers.expectNoMessage(PAST_THE_LIMIT);
      a.forgetTold(LeadershipRequest.GiveUp.class);

      thaw();
      var end = givenUp().upTo().orElseThrow().lsn();
      assertThat(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))
          .isGreaterThanOrEqualTo(end);
      kit.stop(b.supervisor);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SWITCHOVER", "RESTART"})
  void theAnswerNamesOldTransactionsOfDirectConnections(Request request) throws Exception {
    try (var writer = host.connect();
        var migration = host.connect();
        var statement = writer.createStatement()) {
      writer.setAutoCommit(false);
      statement.execute("INSERT INTO t VALUES (2)");
      var pids = new Object[] {pid(migration), pid(writer)};
      var build =
          CompletableFuture.runAsync(() -> {
            try (var index = migration.createStatement()) {
              index.execute("CREATE INDEX CONCURRENTLY ON t (x)");
            } catch (SQLException e) {
              throw new IllegalStateException(e);
            }
          });
      TestHost.eventually(
          "the index build has waited for a second",
          () -> isActive("query LIKE 'CREATE INDEX%' AND query_start < now() - interval '1 s'"));
      ask(request);
      assertThat(completes(request).orElseThrow())
          .matches(
              ("(restarted successfully|Successfully switched over to \"b\"); transactions that"
                      + " were open just before the shutdown, which aborts them: pid %d, user"
                      + " postgres, \\d+ s, CREATE INDEX CONCURRENTLY; pid %d, user postgres, \\d+"
                      + " s")
                  .formatted(pids));
      assertThat(build).failsWithin(TestHost.PATIENCE);
    }
  }

  private void ask(Request request) throws Exception {
    switch (request) {
      case SWITCHOVER -> {
        hub.ref.tell(
            new Members.Publish(Statuses.streaming(new Incarnation(B, 2), NOWHERE, "1/0")));
        TestHost.eventually("b is heard", () -> a.view().members().containsKey(B));
        var toB =
            new SwitchoverRequest(
                SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), Optional.of(B));
        a.supervisor.tell(new Supervisor.Switch(toB, false, answers.ref()));
      }
      case RESTART ->
          a.supervisor.tell(new Supervisor.Restart(Duration.ofMinutes(5), answers.ref()));
      case AGENT_STOP ->
          a.supervisor.tell(new Supervisor.Stop(kit.<Supervisor.Stopped>createTestProbe().ref()));
    }
  }

  /** Waits until the request has succeeded, and returns its answer if it has one. */
  private Optional<String> completes(Request request) {
    if (request != Request.RESTART) {
      assertThat(givenUp().upTo()).as("the end of WAL after a clean shutdown").isPresent();
    }
    if (request == Request.AGENT_STOP) {
      return Optional.empty();
    }
    if (request == Request.SWITCHOVER) {
      a.hears(new LeaseView.Theirs(B, a.record(2, B, 2, record.systemIdentifier())));
      hub.ref.tell(new Members.Publish(Statuses.primary(B, NOWHERE, 2)));
    }
    var answer = answers.receiveMessage(TestHost.PATIENCE);
    assertThat(answer.result()).as(answer.text()).isEqualTo(OperatorAnswer.Result.DONE);
    return Optional.of(answer.text());
  }

  private LeadershipRequest.GiveUp givenUp() {
    return a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp found ? Optional.of(found) : Optional.empty());
  }

  private boolean isActive(String condition) {
    return host.answers(
        "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND " + condition, "1");
  }

  private static int pid(Connection connection) throws SQLException {
    return connection.unwrap(PGConnection.class).getBackendPID();
  }

  private Connection replicationConnection() throws SQLException {
    var role = host.settings().replication();
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/postgres?replication=true&assumeMinServerVersion=9.4&preferQueryMode=simple"
            .formatted(host.endpoint().port()),
        role.username(),
        role.password().orElseThrow());
  }

  private void freeze(long process) throws Exception {
    frozen = Optional.of(process);
    TestHost.signal("STOP", process);
  }

  private void thaw() throws Exception {
    if (frozen.isPresent()) {
      TestHost.signal("CONT", frozen.get());
      frozen = Optional.empty();
    }
  }
}
