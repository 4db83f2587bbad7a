package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.sql.SyncWaitProbe;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a cancel request does, on the oldest and the newest PostgreSQL. */
@ParameterizedClass
@ValueSource(strings = {"13", "19"})
@Tag("postgres")
class CanceledCommitTest {
  private static final String SUCCESS = "success";
  private static final String CANCELED = "57014";
  private static final String INSERT = "INSERT INTO t VALUES (1)";
  private static final Pattern NO_SIGNAL_PENDING =
      Pattern.compile("(?s).*SigPnd:\\s+0+\\nShdPnd:\\s+0+\\n.*");

  private static Optional<GuardedServer> made = Optional.empty();

  private final GuardedServer server = made.orElseThrow();
  private final TestHost host = server.host;

  /** The statements that wait for standbys, each after what it needs. */
  enum Commit {
    AUTOCOMMIT("SELECT", INSERT),
    BLOCK("BEGIN; " + INSERT, "COMMIT"),
    PREPARE("BEGIN; " + INSERT, "PREPARE TRANSACTION 'x'"),
    COMMIT_PREPARED("BEGIN; " + INSERT + "; PREPARE TRANSACTION 'x'", "COMMIT PREPARED 'x'"),
    ROLLBACK_PREPARED("BEGIN; " + INSERT + "; PREPARE TRANSACTION 'x'", "ROLLBACK PREPARED 'x'");

    private final String before;
    private final String sql;

    Commit(String before, String sql) {
      this.before = before;
      this.sql = sql;
    }
  }

  CanceledCommitTest(String major) {}

  @BeforeParameterizedClassInvocation
  static void begin(String major) throws Exception {
    made = Optional.of(new GuardedServer(major));
    made.get()
        .host
        .execute(
            """
            CREATE TABLE t (n int);
            CREATE PROCEDURE once() LANGUAGE plpgsql AS 'BEGIN %1$s; COMMIT; PERFORM pg_sleep(600); END';
            CREATE PROCEDURE forever() LANGUAGE plpgsql AS 'BEGIN LOOP %1$s; COMMIT; END LOOP; END'
            """
                .formatted(INSERT));
    restart(made.get());
  }

  @AfterParameterizedClassInvocation
  static void end() throws Exception {
    made.orElseThrow().close();
  }

  private static void restart(GuardedServer server) {
    PgFixture.assertDone(
        server.restart(GuardedServer.dynamic(Map.of("max_prepared_transactions", "2"))));
  }

  @BeforeEach
  void reset() throws Exception {
    releaseCommits();
    if (host.answers("SELECT count(*) FROM pg_prepared_xacts", "1")) {
      host.execute("ROLLBACK PREPARED 'x'");
    }
    host.execute("DELETE FROM t");
  }

  @ParameterizedTest
  @EnumSource
  void aCanceledCommitKeepsWaitingAndThenSucceeds(Commit commit) throws Exception {
    try (var client = new Client()) {
      cancelWhileWaiting(client, commit);

      assertThat(client.keepsWaiting()).isTrue();
      assertThat(host.query("SELECT count(*) FROM t")).as("visible rows").isEqualTo("0");
      releaseCommits();
      assertThat(client.result()).isEqualTo(SUCCESS);
      assertCancelable(client);
    }
  }

  @Test
  void aProceduresCommitOutlastsStatementTimeoutWhichThenEndsTheProcedure() throws Exception {
    try (var client = new Client()) {
      timeOutWhileWaiting(client);

      assertThat(client.keepsWaiting()).isTrue();
      assertThat(host.query("SELECT count(*) FROM t")).as("visible rows").isEqualTo("0");
      releaseCommits();
      assertThat(client.result()).isEqualTo(CANCELED);
      assertThat(host.query("SELECT count(*) FROM t")).isEqualTo("1");
    }
  }

  @Test
  void withoutTheLibraryACanceledCommitSucceedsAtOnce() throws Exception {
    Files.delete(server.library);
    try {
      restart(server);
      for (var commit : Commit.values()) {
        try (var client = new Client()) {
          cancelWhileWaiting(client, commit);

          assertThat(client.keepsWaiting()).as("%s", commit).isFalse();
          assertThat(client.result()).contains("canceling wait for synchronous replication");
        }
        reset();
      }
      try (var client = new Client()) {
        timeOutWhileWaiting(client);

        assertThat(client.keepsWaiting()).isFalse();
        assertThat(host.query("SELECT count(*) FROM t")).as("visible rows").isEqualTo("1");
      }
    } finally {
      server.install();
      restart(server);
    }
  }

  @Test
  void aLoopOfCommitsCanBeCanceledAndTimesOut() throws Exception {
    try (var client = new Client()) {
      client.start("CALL forever()");
      TestHost.eventually("a commit", () -> host.answers("SELECT count(*) > 0 FROM t", "t"));
      client.statement.cancel();
      assertThat(client.result()).isEqualTo(CANCELED);

      // Some of the timeouts fall into a commit.
      client.statement.execute("SET statement_timeout = 20");
      for (var round = 0; round < 20; round++) {
        client.start("CALL forever()");
        assertThat(client.result()).isEqualTo(CANCELED);
      }
    }
  }

  @Test
  void aDeferredTriggerCanBeCanceled() throws Exception {
    try (var client = new Client()) {
      client.statement.execute(
          """
          CREATE TEMPORARY TABLE slow (n int);
          CREATE FUNCTION pg_temp.nap() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
          CREATE CONSTRAINT TRIGGER nap AFTER INSERT ON slow INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION pg_temp.nap()
          """);
      client.start("INSERT INTO slow VALUES (1)");
      client.await("wait_event = 'PgSleep'");
      client.statement.cancel();

      assertThat(client.result()).isEqualTo(CANCELED);
    }
  }

  @Test
  void queriesCanBeCanceledAfterACommitHasFailed() throws Exception {
    try (var client = new Client()) {
      // This error aborts only a subtransaction.
      client.statement.execute("BEGIN; SAVEPOINT s");
      assertThatThrownBy(() -> client.statement.execute("COMMIT PREPARED 'none'"))
          .hasMessageContaining("transaction block");
      client.statement.execute("ROLLBACK TO s");
      assertCancelable(client);
      client.statement.execute("ROLLBACK");

      // This one comes after the last event before a PREPARE.
      client.statement.execute("BEGIN; CREATE TEMPORARY TABLE unprepared (n int)");
      assertThatThrownBy(() -> client.statement.execute("PREPARE TRANSACTION 'x'"))
          .hasMessageContaining("temporary");
      assertCancelable(client);
    }
  }

  @Test
  void aFastShutdownEndsAWaitingCommitWithAnError() throws Exception {
    try (var client = new Client()) {
      cancelWhileWaiting(client, Commit.AUTOCOMMIT);

      assertThat(server.postgres.stop(false))
          .isInstanceOfSatisfying(
              Outcome.Done.class, it -> assertThat(it.toString()).contains("stopped (fast)"));
      assertThat(client.result()).matches("(08|57).*");
    } finally {
      restart(server);
    }
  }

  @Test
  void aServerOutlivesTheReplacementAndTheRemovalOfTheFile() throws Exception {
    server.install();
    Files.delete(server.library);
    try (var client = new Client()) {
      // A parallel worker loads the libraries of its leader.
      var force =
          host.answers("SELECT count(*) FROM pg_settings WHERE name = 'debug_parallel_query'", "1")
              ? "debug_parallel_query"
              : "force_parallel_mode";
      client.statement.execute("SET %s = on".formatted(force));
      assertThat(Sql.rows(client.connection, "EXPLAIN ANALYZE TABLE t", it -> it.getString(1)))
          .anyMatch(it -> it.contains("Workers Launched: 1"));
      cancelWhileWaiting(client, Commit.AUTOCOMMIT);

      assertThat(client.keepsWaiting()).isTrue();
    } finally {
      server.install();
    }
  }

  private void cancelWhileWaiting(Client client, Commit commit) throws Exception {
    client.statement.execute(commit.before);
    holdCommits(client);
    client.start(commit.sql);
    client.await("wait_event = 'SyncRep'");
    client.statement.cancel();
  }

  private void timeOutWhileWaiting(Client client) throws Exception {
    holdCommits(client);
    client.statement.execute("SET statement_timeout = '2s'");
    client.start("CALL once()");
    client.await("wait_event = 'SyncRep'");
    client.await("clock_timestamp() > query_start + '3 s'");
  }

  private static void assertCancelable(Client client) throws Exception {
    client.start("SELECT pg_sleep(600)");
    client.await("wait_event = 'PgSleep'");
    client.statement.cancel();
    assertThat(client.result()).isEqualTo(CANCELED);
  }

  /** Closing the agent's probe shows that the agent can still end its own waiting commit. */
  private void holdCommits(Client client) throws Exception {
    host.execute("ALTER SYSTEM SET synchronous_standby_names = absent");
    host.execute("SELECT pg_reload_conf()");
    var local = server.postgres.local();
    try (var control = local.open(PgConnection.SHORT_JOB, TestHost.PATIENCE);
        var probe = new SyncWaitProbe(local, control, TestHost.PATIENCE)) {
      TestHost.eventually(
          "commits wait",
          () -> {
            probe.commit();
            return probe.waits();
          });
    }
    TestHost.eventually(
        "the client's session has reloaded",
        () ->
            Sql.value(client.connection, "SHOW synchronous_standby_names")
                .equals(Optional.of("absent")));
  }

  private void releaseCommits() throws SQLException {
    host.execute("ALTER SYSTEM RESET synchronous_standby_names");
    host.execute("SELECT pg_reload_conf()");
  }

  /** A session that runs one statement at a time in the background. */
  private final class Client implements AutoCloseable {
    private final Connection connection = host.connect();
    private final Statement statement = connection.createStatement();
    private final String pid = Sql.value(connection, "SELECT pg_backend_pid()").orElseThrow();
    private FutureTask<String> running = new FutureTask<>(() -> SUCCESS);

    Client() throws SQLException {}

    void start(String sql) {
      running = new FutureTask<>(() -> run(sql));
      BackgroundTask.start("client", running);
    }

    private String run(String sql) {
      try {
        statement.execute(sql);
        return Optional.ofNullable(statement.getWarnings()).map(Object::toString).orElse(SUCCESS);
      } catch (SQLException e) {
        return String.valueOf(e.getSQLState());
      }
    }

    /** {@link #SUCCESS}, the text of a warning, or the SQLSTATE of an error. */
    String result() throws Exception {
      return running.get(TestHost.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    void await(String condition) throws Exception {
      TestHost.eventually(condition, () -> is(condition));
    }

    private boolean is(String condition) throws SQLException {
      return host.query(
              "SELECT count(*) FROM pg_stat_activity WHERE pid = %s AND %s"
                  .formatted(pid, condition))
          .equals("1");
    }

    /**
     * Whether the backend waits for a standby after it has handled its signals and gone to sleep.
     */
    boolean keepsWaiting() throws Exception {
      var status = Path.of("/proc", pid, "status");
      TestHost.eventually(
          "the signal is delivered",
          () -> NO_SIGNAL_PENDING.matcher(Files.readString(status)).matches());
      TestHost.eventually("it sleeps", () -> Files.readString(status).contains("(sleeping)"));
      return is("wait_event = 'SyncRep'");
    }

    @Override
    public void close() throws SQLException {
      connection.abort(Runnable::run);
    }
  }
}
