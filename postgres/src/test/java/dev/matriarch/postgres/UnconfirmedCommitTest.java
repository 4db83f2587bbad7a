package dev.matriarch.postgres;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.largeobject.LargeObjectManager;

/** What the commit guard hides after a stop or a start, on servers without an agent. */
@ParameterizedClass
@ValueSource(strings = {"13", "19"})
@Tag("postgres")
class UnconfirmedCommitTest {
  private static final String SUCCESS = "success";
  private static final String CANCELED = "57014";
  private static final String LOCAL = "SET synchronous_commit = local; ";
  private static final String RETRY = "INSERT INTO t VALUES (0) ON CONFLICT DO NOTHING";
  private static final String COUNT = "SELECT count(*) FROM t";
  private static final String HELD = "wait_event_type = 'Extension'";
  private static final String COMMITTING = "wait_event = 'SyncRep'";

  private static Optional<TestHost> template = Optional.empty();
  private static Path programs = TestPrograms.BINARIES.directory();

  private final String major;
  private final List<Client> clients = new ArrayList<>();
  private final TestHost primary;
  private final TestHost standby;

  UnconfirmedCommitTest(String major) throws IOException {
    this.major = major;
    primary = host("a", major);
    standby = host("b", major);
  }

  /** Not in memory, which is often mounted with noexec. */
  private static TestHost host(String name, String major) throws IOException {
    var programs = TestPrograms.unpacked("postgresql", major);
    var host =
        new TestHost(name, Files.createTempDirectory("matriarch-guard"), "", "", "", programs);
    Files.copy(GuardedServer.compiled(major), host.root().resolve("commit_guard.so"));
    Files.createDirectory(host.dataDir());
    PgFixture.OS_USER.ifPresent(
        it -> TestInstance.run(Optional.empty(), "chown", it, host.dataDir().toString()));
    return host;
  }

  @BeforeParameterizedClassInvocation
  static void createTemplate(String major) throws IOException {
    var host = host("a", major);
    template = Optional.of(host);
    programs = TestPrograms.unpacked("postgresql", major);
    run(host, "initdb", "--no-sync", "--auth=trust", "--username=postgres", "--wal-segsize=1");
  }

  @AfterParameterizedClassInvocation
  static void removeTemplate() throws IOException {
    template.orElseThrow().close();
  }

  /** Leaves the primary running, and its synchronous standby stopped. */
  @BeforeEach
  void begin() throws Exception {
    copy(template.orElseThrow(), primary);
    configure(
        primary,
        """
        unix_socket_directories = ''
        listen_addresses = '127.0.0.1'
        fsync = off
        shared_buffers = 16MB
        wal_level = logical
        max_prepared_transactions = 2
        wal_receiver_status_interval = 1h
        wal_receiver_timeout = 0
        wal_sender_timeout = 0
        wal_retrieve_retry_interval = 100ms
        synchronous_standby_names = b
        """);
    copy(primary, standby);
    Files.createFile(standby.dataDir().resolve("standby.signal"));
    configure(standby, "primary_conninfo = '%s application_name=b'".formatted(conninfo(primary)));
    start(primary);
    start(standby);
    primary.execute("CREATE TABLE t (n int PRIMARY KEY)");
    stop(standby, "fast");
  }

  @AfterEach
  void end() throws Exception {
    try (primary;
        standby) {
      for (var client : clients) {
        client.connection.abort(Runnable::run);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"fast", "immediate", "crash"})
  void afterAStartARetryWaitsUntilTheStandbyHasTheRow(String end) throws Exception {
    var commit = new Client(primary).start(RETRY).await(COMMITTING);
    if (end.equals("crash")) {
      commit.crash();
    } else {
      stop(primary, end);
      start(primary);
    }
    var retry = new Client(primary).start(RETRY).await(HELD);

    start(standby);

    assertThat(retry.result()).isEqualTo(SUCCESS);
    TestHost.eventually("the row on the standby", () -> standby.answers(COUNT, "1"));
    // The wait is over for good.
    stop(standby, "fast");
    assertThat(primary.query(COUNT)).isEqualTo("1");
  }

  @Test
  void onlyStatementsThatCanShowACommitWaitAndTheyCanBeCanceled() throws Exception {
    primary.execute(LOCAL + "BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'x'");
    restart();

    for (var sql :
        List.of(
            COUNT,
            "COPY t TO PROGRAM 'cat'",
            "CREATE TABLE IF NOT EXISTS t ()",
            "COMMIT PREPARED 'gone'",
            "DO 'BEGIN PERFORM FROM t; END'",
            "SELECT lo_get(1)",
            "SELECT FROM pg_largeobject_metadata",
            "SELECT pg_xact_status('3')",
            "SELECT TXID_STATUS(3)")) {
      var client = new Client(primary).start(sql).await(HELD);
      primary.execute("SELECT pg_cancel_backend(%d)".formatted(client.pid));
      assertThat(client.result()).as(sql).isEqualTo(CANCELED);
    }
    assertThat(new Client(primary).start("SET statement_timeout = 100; " + COUNT).result())
        .isEqualTo(CANCELED);
    for (var sql :
        List.of(
            "SELECT FROM pg_authid, pg_stat_replication",
            "SHOW transaction_read_only",
            "ALTER SYSTEM SET work_mem = '1MB'",
            "CHECKPOINT",
            "DISCARD ALL",
            LOCAL + COUNT)) {
      assertThat(new Client(primary).start(sql).result()).as(sql).isEqualTo(SUCCESS);
    }
  }

  @Test
  void aDriverReadsALargeObjectOnlyOnceTheStandbyHasIt() throws Exception {
    new Client(primary).start("SELECT lo_from_bytea(7, 'x')").await(COMMITTING).crash();
    var reader = new Client(primary);
    reader.connection.setAutoCommit(false);
    var objects = reader.connection.unwrap(PGConnection.class).getLargeObjectAPI();
    reader.start(() -> objects.open(7L, LargeObjectManager.READ).close()).await(HELD);

    start(standby);

    assertThat(reader.result()).isEqualTo(SUCCESS);
  }

  @Test
  void aWaitingStatementEndsWhenItsClientIsGone() throws Exception {
    primary.execute(LOCAL + "INSERT INTO t VALUES (1)");
    restart();
    var client = new Client(primary).start(COUNT).await(HELD);

    client.connection.abort(Runnable::run);
    // Version 13 cannot look at the socket, and needs the cancel request of a query timeout.
    if (major.equals("13")) {
      primary.execute("SELECT pg_cancel_backend(%d)".formatted(client.pid));
    }

    var sessions = "SELECT count(*) FROM pg_stat_activity WHERE pid = " + client.pid;
    TestHost.eventually("the end of the session", () -> primary.answers(sessions, "0"));
  }

  @Test
  void aLoginTriggerDoesNotWait() throws Exception {
    // Older versions have no login triggers.
    if (Integer.parseInt(major) >= 17) {
      primary.execute(
          LOCAL
              + """
              CREATE FUNCTION look() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM t; END';
              CREATE EVENT TRIGGER look ON login EXECUTE FUNCTION look()
              """);
    }
    restart();

    new Client(primary).start(COUNT).await(HELD);
  }

  @Test
  void aPrimaryThatCommitsAloneShowsItsRowsFromThenOn() throws Exception {
    restart();
    var reader = new Client(primary).start(COUNT).await(HELD);

    setStandbyNames("");
    assertThat(reader.result()).isEqualTo(SUCCESS);

    setStandbyNames("b");
    assertThat(primary.query(COUNT)).isEqualTo("0");
  }

  @Test
  void aStandbyThatHasAllWalOfAnIdlePrimaryEndsTheWait() throws Exception {
    start(standby);
    primary.execute(RETRY);
    stop(primary, "fast");
    configure(primary, "synchronous_standby_names = other\nautovacuum = off");
    start(primary);
    // This process would write WAL after 15 s.
    var writer = primary.process("background writer");
    TestHost.signal("STOP", writer);
    try {
      var hasAll =
          "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn = pg_current_wal_insert_lsn()";
      TestHost.eventually("the standby's last reply", () -> primary.answers(hasAll, "1"));
      setStandbyNames("b");

      assertThat(primary.query(COUNT)).isEqualTo("1");
    } finally {
      TestHost.signal("CONT", writer);
    }
  }

  @Test
  void aPromotedStandbyShowsWhatItReceivedButNotItsOwnCommits() throws Exception {
    start(standby);
    primary.execute("INSERT INTO t VALUES (1)");
    stop(primary, "immediate");
    run(standby, "pg_ctl", "promote");
    assertThat(standby.query(COUNT)).isEqualTo("1");

    new Client(standby).start(RETRY).await(COMMITTING).crash();

    new Client(standby).start(RETRY).await(HELD);
  }

  @Test
  void aFormerPrimaryHidesItsCommitsAsAStandbyAndAfterItsPromotion() throws Exception {
    new Client(primary).start(RETRY).await(COMMITTING);
    stop(primary, "immediate");
    Files.createFile(primary.dataDir().resolve("standby.signal"));
    start(primary);
    new Client(primary).start(COUNT).await(HELD);

    run(primary, "pg_ctl", "promote");
    var retry = new Client(primary).start(RETRY).await(HELD);

    start(standby);
    assertThat(retry.result()).isEqualTo(SUCCESS);
  }

  @Test
  void aStandbyThatStartsWithoutAnUpstreamAnswersQueries() throws Exception {
    start(standby);
    TestHost.eventually("the table on the standby", () -> standby.answers(COUNT, "0"));
    stop(standby, "immediate");
    configure(standby, "primary_conninfo = ''");
    start(standby);

    assertThat(standby.query(COUNT)).isEqualTo("0");
  }

  @Test
  void aSubscriptionDoesNotConfirmToItsPublisherWhatNoStandbyHas() throws Exception {
    primary.execute(
        LOCAL
            + """
            CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p
              WITH (connect = false, synchronous_commit = on);
            ALTER SUBSCRIPTION s ENABLE
            """
                .formatted(conninfo(standby)));
    restart();

    var waits =
        "SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'logical.*worker' AND " + HELD;
    TestHost.eventually("a worker that waits", () -> primary.answers(waits, "1"));
    start(standby);
    TestHost.eventually("the end of its wait", () -> primary.answers(waits, "0"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"b", "", "consumer"})
  void aLogicalConsumerGetsACommitOnlyOnceItNeedNotWait(String nextStandbyName) throws Exception {
    var changes = startHeldConsumer();

    if (nextStandbyName.equals("b")) {
      start(standby);
    } else {
      setStandbyNames(nextStandbyName);
    }

    TestHost.eventually("the second commit", () -> Files.readString(changes).contains(":2"));
  }

  @Test
  void aHeldConsumerDelaysAShutdownOnlyForTheSendersTimeout() throws Exception {
    var changes = startHeldConsumer();
    primary.execute("ALTER SYSTEM SET wal_sender_timeout = 500");
    primary.execute("SELECT pg_reload_conf()");

    stop(primary, "fast");

    assertThat(changes).content().doesNotContain(":2");
  }

  /** Returns the output of a consumer that has row 1, and waits for row 2, which no standby has. */
  private Path startHeldConsumer() throws Exception {
    start(standby);
    primary.query("SELECT pg_create_logical_replication_slot('s', 'test_decoding')");
    primary.execute("INSERT INTO t VALUES (1)");
    stop(standby, "fast");
    primary.execute(LOCAL + "INSERT INTO t VALUES (2)");
    var changes = primary.dataDir().resolve("changes");
    var command =
        List.of(
            programs.resolve("pg_recvlogical").toString(),
            "--dbname=%s dbname=postgres application_name=consumer".formatted(conninfo(primary)),
            "--slot=s",
            "--start",
            "--no-loop",
            "--file=" + changes);
    // It ends with the server.
    BackgroundTask.start(
        "consumer",
        () -> {
          var _ = PgCommand.of(PgFixture.OS_USER, command).runToSuccess(TestHost.PATIENCE);
        });
    var waits = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'consumer' AND ";
    TestHost.eventually(
        "a sender that waits after the first commit",
        () ->
            primary.answers(waits + HELD, "1")
                && Files.exists(changes)
                && Files.readString(changes).contains(":1"));
    assertThat(changes).content().doesNotContain(":2");
    return changes;
  }

  /** Without the library, some of the retries succeed or report a duplicate key. */
  @ParameterizedTest
  @ValueSource(strings = {"INT", "KILL"})
  void noRetryFindsARowWhileTheServerEnds(String signal) throws Exception {
    var rows = 30;
    var forms =
        List.of("%s", "%s ON CONFLICT DO NOTHING", "WITH w AS (%s ON CONFLICT DO NOTHING) SELECT");
    // A shutdown ends the newest sessions first.
    var retries = new ArrayList<Client>();
    for (var row = 0; row < rows; row++) {
      retries.add(new Client(primary));
    }
    for (var row = 0; row < rows; row++) {
      var insert = "INSERT INTO t VALUES (%d)".formatted(row);
      new Client(primary).start(insert).await(COMMITTING);
      retries
          .get(row)
          .start(forms.get(row % forms.size()).formatted(insert))
          .await("wait_event_type = 'Lock'");
    }

    primary.signal(signal);

    for (var retry : retries) {
      assertThat(retry.result()).matches("08...|57P01");
    }
  }

  @Test
  void theTerminationOfOneSessionEndsNoOther() throws Exception {
    var commit = new Client(primary).start(RETRY).await(COMMITTING);

    primary.execute("SELECT pg_terminate_backend(%d)".formatted(commit.pid));

    assertThat(commit.result()).isNotEqualTo(SUCCESS);
    TestHost.eventually("the row", () -> primary.answers(COUNT, "1"));
  }

  private void setStandbyNames(String names) throws Exception {
    primary.execute("ALTER SYSTEM SET synchronous_standby_names = '%s'".formatted(names));
    primary.execute("SELECT pg_reload_conf()");
    TestHost.eventually(
        "the reload", () -> primary.answers("SHOW synchronous_standby_names", names));
  }

  private static String conninfo(TestHost host) {
    return "host=127.0.0.1 port=%d user=postgres".formatted(host.endpoint().port());
  }

  private static void configure(TestHost host, String lines) throws IOException {
    Files.writeString(host.dataDir().resolve("postgresql.conf"), lines + "\n", APPEND);
  }

  private void restart() {
    stop(primary, "fast");
    start(primary);
  }

  private static void start(TestHost host) {
    var options =
        "--options=-p %d -c shared_preload_libraries=%s"
            .formatted(host.endpoint().port(), host.root().resolve("commit_guard.so"));
    run(host, "pg_ctl", "start", "--log=" + host.dataDir().resolve("server.log"), options);
  }

  private static void stop(TestHost host, String mode) {
    run(host, "pg_ctl", "stop", "--mode=" + mode);
  }

  private static void copy(TestHost from, TestHost to) {
    TestInstance.run(PgFixture.OS_USER, "cp", "-a", from.dataDir() + "/.", to.dataDir().toString());
  }

  private static void run(TestHost host, String program, String... arguments) {
    var command = Stream.of(programs.resolve(program).toString(), "--pgdata=" + host.dataDir());
    TestInstance.run(
        PgFixture.OS_USER, Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
  }

  private interface Request {
    void send() throws SQLException;
  }

  /** A session that runs a statement in the background. */
  private final class Client {
    private final TestHost host;
    private final Connection connection;
    private final long pid;
    private FutureTask<String> running = new FutureTask<>(() -> SUCCESS);

    Client(TestHost host) throws SQLException {
      this.host = host;
      connection = host.connect();
      connection.setNetworkTimeout(Runnable::run, 0);
      pid = Sql.row(connection, "SELECT pg_backend_pid()", row -> row.getLong(1));
      clients.add(this);
    }

    Client start(String sql) {
      return start(() -> Sql.execute(connection, sql));
    }

    Client start(Request request) {
      running =
          new FutureTask<>(() -> {
            try {
              request.send();
              return SUCCESS;
            } catch (SQLException e) {
              return String.valueOf(e.getSQLState());
            }
          });
      BackgroundTask.start("client", running);
      return this;
    }

    /** {@link #SUCCESS}, or the SQLSTATE of an error. */
    String result() throws Exception {
      return running.get(TestHost.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    /** Returns when the postmaster has restarted its processes. */
    void crash() throws Exception {
      var checkpointer = host.process("checkpointer");
      TestHost.signal("KILL", pid);
      var isNew =
          "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'checkpointer' AND pid <> %d"
              .formatted(checkpointer);
      TestHost.eventually("a restart", () -> host.answers(isNew, "1"));
    }

    Client await(String condition) throws Exception {
      var sql = "SELECT %s FROM pg_stat_activity WHERE pid = %d".formatted(condition, pid);
      TestHost.eventually(condition, () -> running.isDone() || "t".equals(host.query(sql)));
      assertThat(running.isDone() ? result() : condition).isEqualTo(condition);
      return this;
    }
  }
}
