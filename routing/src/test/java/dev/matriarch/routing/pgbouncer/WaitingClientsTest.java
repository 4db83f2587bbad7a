package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.pooler.PoolerRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients of a real PgBouncer wait only for a server that will come, and then get no error. */
@Tag("clients")
class WaitingClientsTest {
  private static final String VERSIONS =
      "dev.matriarch.routing.pgbouncer.PreparedStatementsTest#versions";

  /** Without these limits, only the agent can end a wait. */
  private static final String PATIENT =
      "client_login_timeout = 3600\nserver_connect_timeout = 3600\nquery_wait_timeout = 3600\n";

  private static PooledServer start(String version) throws Exception {
    var server =
        new PooledServer(
            version,
            List.of("host all all 127.0.0.1/32 scram-sha-256"),
            it -> it.replace("pool_mode = ", PATIENT + "pool_mode = "));
    server.host.execute("CREATE ROLE app LOGIN PASSWORD 'secret'");
    return server;
  }

  private static Connection connect(PooledServer server, String database) throws SQLException {
    return server.connect(server.port, "app", "secret", database, "127.0.0.1", "disable");
  }

  private static void request(PooledServer server, String database) throws SQLException {
    try (var client = connect(server, database)) {
      Sql.execute(client, "SELECT 1");
    }
  }

  /** The error, or "ok". */
  private static Future<String> inBackground(Callable<?> work) {
    var outcome =
        new FutureTask<>(() -> {
          try {
            var _ = work.call();
            return "ok";
          } catch (SQLException e) {
            return e.getMessage() + ": " + e.getCause();
          }
        });
    Thread.startVirtualThread(outcome);
    return outcome;
  }

  private static Future<String> beginRequest(PooledServer server) {
    return inBackground(() -> {
      request(server, "postgres");
      return true;
    });
  }

  private static void awaitPool(Console console, String user, String column) throws Exception {
    TestHost.eventually(
        "the pool of %s has %s".formatted(user, column),
        () ->
            !console
                .run("SHOW POOLS", it -> user.equals(it.get("user")) && !"0".equals(it.get(column)))
                .isEmpty());
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void aFailoverEndsTheQueriesAndLookupsThatWaitForTheDeadHost(String version) throws Exception {
    try (var server = start(version);
        var link = new HostLink(server.host.endpoint());
        var console = server.console()) {
      server.routeTo(link.address());
      try (var idle = connect(server, "postgres");
          var busy = connect(server, "postgres")) {
        Sql.execute(busy, "BEGIN");
        request(server, "postgres");
        TestHost.eventually(
            "the resets have ended",
            () -> console.run("SHOW SERVERS", it -> "tested".equals(it.get("state"))).isEmpty());
        link.fallSilent();
        var query = beginQuery(busy);
        var lookup = beginRequest(server);
        awaitPool(console, "look'up", "sv_active");
        var queued = beginRequest(server);
        awaitPool(console, "look'up", "sv_login");

        server.routeTo(server.host.endpoint());

        for (var client : List.of(query, lookup, queued)) {
          assertThat(client.get()).doesNotContain("timed out");
        }
        TestHost.eventually("a new client works", () -> beginRequest(server).get().equals("ok"));
        assertThat(idle.isValid(0)).isEqualTo(console.version().compareTo("1.24") >= 0);
        assertThat(console.setting("client_login_timeout")).isEqualTo("3600");
      }
    }
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void aNameThatTheConsoleRejectsDoesNotDelayAFailover(String version) throws Exception {
    var name = "a".repeat(62);
    try (var server = start(version);
        var link = new HostLink(server.host.endpoint())) {
      server.host.execute("CREATE DATABASE " + name);
      server.routeTo(link.address());
      try (var other = connect(server, name);
          var busy = connect(server, "postgres")) {
        Sql.execute(other, "BEGIN");
        Sql.execute(busy, "BEGIN");
        link.fallSilent();
        var query = beginQuery(busy);

        server.routeTo(server.host.endpoint());

        assertThat(query.get()).doesNotContain("timed out");
        TestHost.eventually("a new client works", () -> beginRequest(server).get().equals("ok"));
      }
    }
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void aMistypedDatabaseIsRefusedAndWorksOnceItExists(String version) throws Exception {
    try (var server = start(version);
        var other = connect(server, "postgres")) {
      assertThatThrownBy(() -> request(server, "sh\"po"))
          .hasMessageFindingMatch("does not exist|database removed");
      try (var console = server.console()) {
        assertThat(console.run("SHOW POOLS", it -> !"0".equals(it.get("cl_waiting")))).isEmpty();
      }
      server.round();

      server.host.execute("CREATE DATABASE \"sh\"\"po\"");
      // PgBouncer remembers the failure until its next login to the server.
      TestHost.eventually(
          "the database works",
          () -> inBackground(() -> connect(server, "sh\"po").isValid(0)).get().equals("ok"));
      assertThat(other.isValid(0)).isTrue();
    }
  }

  /** Later versions pass the refusal on by themselves. */
  @Test
  void aFullDatabaseKeepsItsIdleClients() throws Exception {
    try (var server = start("1.18");
        var console = server.console()) {
      server.host.execute("CREATE DATABASE shop");
      try (var idle = connect(server, "shop")) {
        server.host.execute("ALTER DATABASE shop CONNECTION LIMIT 0");
        var _ = console.run("RECONNECT shop");
        TestHost.eventually(
            "no server connection is left", () -> console.run("SHOW SERVERS").isEmpty());
        var login = inBackground(() -> connect(server, "shop").isValid(0));
        awaitPool(console, "look'up", "cl_waiting");

        // The agent has seen the other database wait for at least as long.
        assertThatThrownBy(() -> request(server, "shpo")).hasMessageContaining("database removed");

        server.host.execute("ALTER DATABASE shop CONNECTION LIMIT -1");
        assertThat(login.get()).isEqualTo("ok");
        assertThat(idle.isValid(0)).isTrue();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void serverConnectionsAreProbedWithinSecondsUnlessTheOperatorDecides(String version)
      throws Exception {
    try (var server = start(version);
        var console = server.console();
        var client = connect(server, "postgres")) {
      Sql.execute(client, "BEGIN");
      var port =
          console
              .run("SHOW SERVERS", it -> "app".equals(it.get("user")))
              .getFirst()
              .get("local_port");
      // The kernel lists the keepalive timer as 02, with the hundredths of a second that remain.
      var probedSoon =
          ".*:%04X \\S+:%04X .* 02:00000[01].*"
              .formatted(Integer.valueOf(port), server.host.endpoint().port());
      TestHost.eventually(
          "a probe is due within seconds",
          () ->
              Files.readAllLines(Path.of("/proc/net/tcp")).stream()
                  .anyMatch(it -> it.matches(probedSoon)));

      server.configure(it -> it.replace("[pgbouncer]\n", "[pgbouncer]\ntcp_keepidle = 60\n"));
      TestHost.eventually(
          "the operator's value applies", () -> console.setting("tcp_keepidle").equals("60"));
      assertThat(console.settings())
          .containsEntry("tcp_keepintvl", "2")
          .containsEntry("tcp_keepcnt", "5");
      assertThat(LoginFiles.of(server.host.agent).written().notLoaded(console.settings()))
          .isEmpty();
      var reloads = countReloads(server);
      server.round();
      server.round();
      assertThat(countReloads(server)).isPositive().isEqualTo(reloads);
    }
  }

  private static long countReloads(PooledServer server) throws IOException {
    return server.log().lines().filter(it -> it.contains("RELOAD command")).count();
  }

  /** After an interrupted login, PgBouncer rejects new queries until another one has succeeded. */
  @ParameterizedTest
  @MethodSource(VERSIONS)
  void aPauseAwaitsALoginToTheServerAndLetsNoOtherBegin(String version) throws Exception {
    try (var server = start(version);
        var link = new HostLink(server.host.endpoint());
        var console = server.console()) {
      server.routeTo(link.address());
      try (var busy = connect(server, "postgres");
          var first = connect(server, "postgres");
          var second = connect(server, "postgres")) {
        synchronized (server) {
          var deadline = HostClock.now().plus(PoolerRules.PAUSE_MAX);
          assertDone(server, new PoolerAction.Prepare(1, deadline));
          // The pool is left with one connection, which is in use.
          Sql.execute(busy, "BEGIN");
          server.host.execute(
              "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app' AND"
                  + " state = 'idle'");
          TestHost.eventually(
              "one connection is left",
              () -> console.run("SHOW SERVERS", it -> "app".equals(it.get("user"))).size() == 1);
          var before = link.connections();
          link.holdLogins();
          var queries = Stream.of(first, second).map(WaitingClientsTest::beginQuery).toList();
          awaitPool(console, "app", "sv_login");

          assertThat(server.perform(new PoolerAction.Pause()))
              .isEqualTo(new PoolerResult.Pending());
          assertThat(console.run("SHOW SERVERS", it -> "new".equals(it.get("state")))).hasSize(1);
          link.admitLogins();
          for (var query : queries) {
            assertThat(query.get()).isEqualTo("ok");
          }
          assertThat(link.connections()).isEqualTo(before + 1);

          Sql.execute(busy, "COMMIT");
          assertDone(server, new PoolerAction.Pause());
          assertDone(server, new PoolerAction.Resume());
          assertThat(beginQuery(first).get()).isEqualTo("ok");
        }
      }
    }
  }

  private static Future<String> beginQuery(Connection session) {
    return inBackground(() -> Sql.value(session, "SELECT 1"));
  }

  /** Each pause begins while the pools are still growing after the previous one. */
  @ParameterizedTest
  @MethodSource(VERSIONS)
  void pausesFailNeitherSessionsNorClientsThatConnectForEachRequest(String version)
      throws Exception {
    try (var server = start(version);
        var console = server.console();
        var load = new Load(server)) {
      for (var hold = 1; hold <= 10; hold++) {
        load.awaitProgress();
        var deadline = HostClock.now().plus(PoolerRules.PAUSE_MAX);
        assertDone(server, new PoolerAction.Prepare(hold, deadline));
        synchronized (server) {
          assertDone(server, new PoolerAction.Pause());
          var duringPause = beginRequest(server);
          awaitPool(console, "look'up", "cl_waiting");
          var _ = console.run("RELOAD");
          assertDone(server, new PoolerAction.Resume());
          assertThat(duringPause.get()).isEqualTo("ok");
        }
      }
      load.awaitProgress();
      assertThat(Set.copyOf(load.failures)).isEmpty();
      assertThat(console.setting("default_pool_size")).isEqualTo("20");
    }
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void theReportHasTheVersionAndCountsOnlyApplications(String version) throws Exception {
    try (var server = start(version);
        var console = server.console();
        var _ = connect(server, "postgres");
        var _ = connect(server, "template1")) {
      server.round();

      assertThat(server.work.clients()).contains(2);
      var program = server.logins.lastSeen(server.socket).orElseThrow().program();
      assertThat(program.version()).matches("1\\.\\d\\d\\.\\d+").isEqualTo(console.version());
      assertThat(program.preparedStatements()).isEqualTo(program.version().compareTo("1.22") > 0);
    }
  }

  private static void assertDone(PooledServer server, PoolerAction.Work work) {
    var result = server.perform(work);
    while (result instanceof PoolerResult.Pending) {
      result = server.perform(work);
    }
    assertThat(result).isEqualTo(new PoolerResult.Done());
  }

  /** Sessions that think between their statements, and clients that connect for each request. */
  private static final class Load implements AutoCloseable {
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final AtomicInteger statements = new AtomicInteger();
    private final AtomicInteger requests = new AtomicInteger();
    private final List<Connection> sessions = new ArrayList<>();
    private final ScheduledExecutorService clients = Executors.newScheduledThreadPool(10);

    private interface Step {
      void run() throws SQLException;
    }

    Load(PooledServer server) throws SQLException {
      for (var number = 0; number < 8; number++) {
        var session = connect(server, "postgres");
        sessions.add(session);
        repeat(() -> Sql.execute(session, "SELECT pg_sleep(0.01)"), statements, 1 + 10L * number);
      }
      for (var number = 0; number < 2; number++) {
        repeat(() -> request(server, "postgres"), requests, 1);
      }
    }

    private void repeat(Step step, AtomicInteger count, long thinkMillis) {
      Runnable attempt =
          () -> {
            try {
              step.run();
            } catch (SQLException e) {
              failures.add(e + ": " + e.getCause());
            }
            count.incrementAndGet();
          };
      var _ = clients.scheduleWithFixedDelay(attempt, 0, thinkMillis, TimeUnit.MILLISECONDS);
    }

    void awaitProgress() throws Exception {
      var statementsBefore = statements.get();
      var requestsBefore = requests.get();
      TestHost.eventually(
          "the clients work",
          () -> statements.get() > statementsBefore + 8 && requests.get() > requestsBefore + 1);
    }

    @Override
    public void close() {
      clients.close();
      sessions.forEach(Sql::discard);
    }
  }
}
