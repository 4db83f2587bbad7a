package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A real PgBouncer in front of a real server. */
@Tag("clients")
class ConsoleWorkTest {
  /** As 0.4.0 installed it, with a condition of the operator's. */
  private static final String UNSAFE_QUERY =
      "auth_query = SELECT rolname, CASE WHEN rolvaliduntil OPERATOR(pg_catalog.<) pg_catalog.now()"
          + " THEN NULL ELSE rolpassword END FROM pg_catalog.pg_authid WHERE rolname"
          + " OPERATOR(pg_catalog.=) $1 AND rolcanlogin AND rolname <> 'barred';";

  private static final String STARTUP_PACKET = "\0\0\0\027\0\3\0\0user\0postgres\0\0";
  private static final String LOOKUP = "auth_type = scram-sha-256\nauth_user = postgres\n";

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final int port = FreePorts.next();
  private TestInstance server;
  private TestHost host;
  private Path socket;
  private long pid;

  /** Evicts as a new agent does. */
  static final class Eviction {
    private Eviction() {}

    static void main(String[] args) throws IOException {
      try (var host = new TestHost("a");
          var work = work(host, Path.of(args[0]))) {
        assertThat(work.perform(new PoolerAction.Evict())).isEqualTo(new PoolerResult.Done());
      }
    }
  }

  private static ConsoleWork work(TestHost host, Path socket) {
    return work(
        host,
        socket,
        new DatabaseList(host.postgres, new Problems(), host.agent.pgBouncer()::databases));
  }

  private static ConsoleWork work(TestHost host, Path socket, DatabaseList databases) {
    return new ConsoleWork(
        host.postgres,
        socket,
        new HoldFile(host.root().resolve("hold"), Path.of("/bin/true")),
        new LoginUpkeep(host.postgres, new Problems(), Optional::empty),
        databases,
        () -> false);
  }

  private ConsoleWork work(Map<String, String> databases, Problems problems) {
    return closedLater(
        work(
            host,
            socket,
            new DatabaseList(host.postgres, problems, () -> new TreeMap<>(databases))));
  }

  private <T extends AutoCloseable> T closedLater(T resource) {
    opened.addFirst(resource);
    return resource;
  }

  @BeforeEach
  void startServer() throws IOException {
    server = closedLater(TestInstance.create());
    var _ = server.primary();
    host =
        closedLater(
            new TestHost(
                "a",
                TestPlace.directory("matriarch-actors"),
                "",
                "pgbouncer: {socket: /unused/.s.PGSQL.1}\n"));
    PgFixture.own(host.root());
    socket = host.root().resolve(".s.PGSQL." + port);
  }

  private void start(String version) throws Exception {
    start(version, "auth_type = trust");
  }

  private void start(String version, String authentication) throws Exception {
    var script = Path.of("../deploy/lib/pgbouncer.sh").toAbsolutePath().toString();
    var program = TestInstance.run(Optional.empty(), script, version);

    var databases = DatabasesFile.of(host.agent);
    databases.write(
        new DatabasesFile.Content(
                new Endpoint("127.0.0.1", server.port),
                host.agent.pgBouncer().databases(),
                new LoginFiles.Written(""))
            .text(),
        server.user);
    Files.writeString(host.root().resolve("users"), "\"postgres\" \"\"\n\"pgbouncer\" \"\"\n");
    var file =
        Files.writeString(
            host.root().resolve("own.ini"),
            """
            [databases]
            unmanaged = host=127.0.0.1 port=%d dbname=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            listen_backlog = 4096
            unix_socket_dir = %s
            %s
            auth_file = %3$s/users
            pool_mode = transaction
            max_client_conn = 20000
            client_login_timeout = 0
            server_login_retry = 0.1
            ignore_startup_parameters = extra_float_digits
            %%include %s
            """
                .formatted(server.port, port, host.root(), authentication, databases.path()));
    var process =
        new ProcessBuilder(PgCommand.asUser(PgFixture.OS_USER, List.of(program, "-q", "" + file)))
            .start();
    pid = process.pid();
    opened.addFirst(() -> process.destroyForcibly().waitFor());
    TestHost.eventually("PgBouncer listens", () -> Files.exists(socket));
  }

  @AfterEach
  void stop() throws Exception {
    for (var resource : opened) {
      resource.close();
    }
  }

  private Connection inTransaction(String database) throws SQLException {
    var url = "jdbc:postgresql://127.0.0.1:%d/%s?user=postgres".formatted(port, database);
    var client = closedLater(DriverManager.getConnection(url));
    Sql.execute(client, "BEGIN");
    return client;
  }

  private void routeElsewhere() {
    var next = Optional.of(host.endpoint());
    try (var work = work(host, socket)) {
      assertThat(work.perform(new PoolerAction.Route(next)))
          .isEqualTo(new PoolerResult.Routed(next));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void aRejectedEntryKeepsItsPreviousValueAndFollowsAFailover(String version) throws Exception {
    start(version);
    var problems = new Problems();
    var wanted = new TreeMap<>(Map.of("my-app", "dbname=postgres"));
    var lost = Optional.of(host.endpoint());
    var next = Optional.of(new Endpoint("127.0.0.1", server.port));
    assertRoutes(work(wanted, problems), lost);

    wanted.putAll(Map.of("my-app", "pool_sise=40", "analytics", "pool_mode=fast"));
    var restarted = work(wanted, problems);
    assertRoutes(restarted, next);
    assertThat(inTransaction("my-app").isValid(0)).isTrue();
    assertThat(problems.all())
        .singleElement()
        .asString()
        .contains("setting_rejected", "my-app", "pool_sise", "invalid pool mode");

    wanted.replaceAll((_, _) -> "dbname=postgres");
    assertRoutes(restarted, next);
    assertThat(inTransaction("analytics").isValid(0)).isTrue();
    assertThat(problems.all()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void anEntryThatOnlyTheReloadRejectsIsTakenBack(String version) throws Exception {
    start(version);
    var problems = new Problems();
    var list =
        new DatabaseList(host.postgres, problems, () -> new TreeMap<>(Map.of("postgres", "")));
    var work = closedLater(work(host, socket, list));
    assertRoutes(work, Optional.of(host.endpoint()));

    // As if it had passed the trial of another version.
    list.replacing("").put("other", "pool_sise=40");
    assertRoutes(work, Optional.of(new Endpoint("127.0.0.1", server.port)));
    assertThat(inTransaction("postgres").isValid(0)).isTrue();
    assertThat(problems.all()).singleElement().asString().contains("setting_rejected");
  }

  @Test
  void theFirstReloadIsRepeatedToo() throws Exception {
    start("1.18");
    DatabasesFile.of(host.agent).write("", server.user);
    onConsole("RELOAD");
    var work = work(Map.of("postgres", ""), new Problems());
    var primary = Optional.of(new Endpoint("127.0.0.1", server.port));
    var file = host.root().resolve("own.ini");
    var good = Files.readString(file);
    Files.writeString(file, good.replace("dbname=", "dbnam="));
    assertThat(work.perform(new PoolerAction.Route(primary)))
        .isEqualTo(new PoolerResult.Routed(Optional.empty()));

    Files.writeString(file, good);

    TestHost.eventually(
        "the route",
        () ->
            work.perform(new PoolerAction.Route(primary)).equals(new PoolerResult.Routed(primary)));
  }

  @Test
  void aFailedReloadIsNoticedBeforeTheFailover() throws Exception {
    start("1.18");
    var file = host.root().resolve("own.ini");
    var good = Files.readString(file);
    Files.writeString(file, good.replace("dbname=", "dbnam="));
    var work = work(Map.of("app", ""), new Problems());
    var primary = Optional.of(new Endpoint("127.0.0.1", server.port));
    assertRoutes(work, primary);
    assertThat(work.trouble().orElseThrow()).contains("could not reload");

    Files.writeString(file, good);
    onConsole("RELOAD");
    assertRoutes(work, primary);
    assertThat(work.trouble()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void aLackOfFileDescriptorsIsFoundUntilItEnds(String version) throws Exception {
    start(version);
    var work = work(Map.of("postgres", ""), new Problems());
    var primary = Optional.of(new Endpoint("127.0.0.1", server.port));
    assertRoutes(work, primary);

    limitOpenFiles(1);
    TestHost.eventually("the finding", () -> ignoresNewClients(work, primary));
    assertThat(work.trouble().orElseThrow()).contains("LimitNOFILE");

    limitOpenFiles(1024);
    TestHost.eventually("the end of the finding", () -> !ignoresNewClients(work, primary));
    assertThat(work.trouble()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void aFailoverIsFollowedAsSoonAsTheReloadWorksAgain(String version) throws Exception {
    start(version);
    var work = work(Map.of("postgres", ""), new Problems());
    var lost = Optional.of(host.endpoint());
    var next = Optional.of(new Endpoint("127.0.0.1", server.port));
    assertRoutes(work, lost);

    limitOpenFiles(1);
    var route = new PoolerAction.Route(next);
    TestHost.eventually(
        "the finding",
        () -> {
          assertThat(work.perform(route)).isEqualTo(new PoolerResult.Routed(lost));
          return work.ignoresNewClients();
        });

    limitOpenFiles(1024);
    TestHost.eventually(
        "the new target", () -> work.perform(route).equals(new PoolerResult.Routed(next)));
    assertThat(inTransaction("postgres").isValid(0)).isTrue();
  }

  /** A reload that cannot open the address rules leaves none, so that every login is refused. */
  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void aFailedReloadIsRepeatedAlsoIfTheTargetIsRight(String version) throws Exception {
    var rules = Files.writeString(host.root().resolve("hba"), "host all all 127.0.0.1/32 trust\n");
    start(version, "auth_type = hba\nauth_hba_file = " + rules);
    var wanted = new TreeMap<>(Map.of("postgres", ""));
    var work = work(wanted, new Problems());
    var primary = Optional.of(new Endpoint("127.0.0.1", server.port));
    assertRoutes(work, primary);

    limitOpenFiles(1);
    wanted.put("other", "dbname=postgres");
    TestHost.eventually("the finding", () -> ignoresNewClients(work, primary));

    limitOpenFiles(1024);
    TestHost.eventually(
        "the end of all findings",
        () -> !ignoresNewClients(work, primary) && work.trouble().isEmpty());
    assertThat(inTransaction("other").isValid(0)).isTrue();
  }

  @Test
  void aReloadWaitsForALoginToTheServer() throws Exception {
    start("1.24");
    var wanted = new TreeMap<>(Map.of("postgres", ""));
    var work = work(wanted, new Problems());
    var console = console();
    Console.Condition isLoaded =
        () -> !console.run("SHOW DATABASES", it -> "other".equals(it.get("name"))).isEmpty();
    var silent = closedLater(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    var primary = Optional.of(new Endpoint("127.0.0.1", silent.getLocalPort()));
    assertRoutes(work, primary);
    closedLater(SocketChannel.open(UnixDomainSocketAddress.of(socket)))
        .write(StandardCharsets.US_ASCII.encode(STARTUP_PACKET));

    try (var _ = silent.accept()) {
      wanted.put("other", "dbname=postgres");
      assertRoutes(work, primary);
      assertThat(isLoaded.holds()).isFalse();
    }

    TestHost.eventually(
        "the reload",
        () -> {
          assertRoutes(work, primary);
          return isLoaded.holds();
        });
  }

  @ParameterizedTest
  @CsvSource({
    "1.18, WRITE, false",
    "1.18, WRITE, true",
    "1.18, RELOAD, false",
    "1.18, RELOAD, true",
    "1.18, COMMAND, false",
    "1.18, ANSWER, true",
    "1.24, RELOAD, false",
    "newest, RELOAD, true",
    "newest, ANSWER, false"
  })
  void itConvergesWhicheverStepFails(String version, FailingAgent.Fault fault, boolean dies)
      throws Exception {
    var logins = LoginFiles.of(host.agent);
    logins.create(server.user);
    start(version, "auth_type = trust\nadmin_users = pgbouncer\n%include " + logins.settings());
    var console = console();
    var first = new Endpoint("127.0.0.1", server.port);
    var second = host.endpoint();
    var agent = closedLater(new FailingAgent(host, socket, fault, dies));

    agent.failEachStep(arm -> {
      Files.writeString(logins.settings(), "");
      var _ = console.run("RELOAD");
      agent.restart();
      arm.run();
      agent.follow(first);
      assertConverged(console, agent, first);
    });
    agent.failEachStep(arm -> {
      agent.follow(first);
      var client = inTransaction("postgres");
      arm.run();
      agent.follow(second);
      assertConverged(console, agent, second);
      assertThat(client.isValid(0)).as("after a failure of %s", agent.failed()).isFalse();
    });
    var primaries = new ArrayDeque<>(List.of(second, first));
    agent.failEachStep(arm -> {
      arm.run();
      agent.pause(primaries.getFirst());
      primaries.add(primaries.remove());
      agent.follow(primaries.getFirst());
      assertConverged(console, agent, primaries.getFirst());
    });
  }

  private void assertConverged(Console console, FailingAgent agent, Endpoint primary)
      throws IOException {
    var logins = LoginFiles.of(host.agent).written();
    var wanted = new DatabasesFile.Content(primary, host.agent.pgBouncer().databases(), logins);
    var holds = new OperatorHolds();
    holds.look(console, Duration.ZERO);
    assertThat(console.settings())
        .as("after a failure of %s", agent.failed())
        .containsAllEntriesOf(logins.values())
        .containsEntry("tcp_keepidle", "5")
        .containsEntry("default_pool_size", "20")
        .containsEntry("client_login_timeout", "0")
        .satisfies(
            _ ->
                assertThat(DatabasesFile.loaded(console).checksum())
                    .isEqualTo(wanted.wanted().checksum()),
            _ -> assertThat(DatabasesFile.loadedTarget(console)).contains(primary),
            _ -> assertThat(holds.found()).isEmpty(),
            _ -> assertThat(host.root().resolve("hold")).doesNotExist());
  }

  /** Before 1.24 each reload renews all connections with TLS. */
  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void neitherACheckNorANewAgentReloadsWhatIsLoaded(String version) throws Exception {
    UnaryOperator<String> overriding =
        it -> it.replaceFirst("%include.*logins.ini", "$0\nauth_type = md5");
    try (var pooled =
        new PooledServer(version, List.of("host all all 127.0.0.1/32 scram-sha-256"), overriding)) {
      pooled.apply(PooledServer.secure());
      var reloads = pooled.log().split("RELOAD command", -1).length;

      pooled.round();
      try (var next = work(pooled.host, pooled.socket)) {
        assertRoutes(next, Optional.of(pooled.host.endpoint()));
      }

      assertThat(pooled.log().split("RELOAD command", -1)).hasSize(reloads).hasSizeGreaterThan(1);
    }
  }

  private Console console() throws IOException {
    var tools = host.postgres.resources().tools().found().orElseThrow();
    return closedLater(new Console(Console.command(tools, socket)));
  }

  @Test
  void theNextCheckUndoesWhatAnInterruptedEvictionHasLeft() throws Exception {
    start("1.18");
    onConsole("DISABLE unmanaged");
    Files.writeString(host.root().resolve("hold"), "0 0\nENABLE unmanaged;\n");
    var work = closedLater(work(host, socket));
    var _ = work.initialState();

    assertRoutes(work, Optional.of(new Endpoint("127.0.0.1", server.port)));

    assertThat(inTransaction("unmanaged").isValid(0)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void aFullOrPausedPgBouncerAcceptsTheProbeAndDoesNotLogIt(String version) throws Exception {
    var log = host.root().resolve("log");
    start(version, "auth_type = trust\nlogfile = " + log);
    var console = console();
    var _ = console.run("SET max_client_conn = 1");
    var _ = console.run("PAUSE");
    var before = Files.readString(log);
    var probe = closedLater(new AcceptProbe(socket));

    probe.look(Duration.ZERO);

    TestHost.eventually(
        "the answer",
        () -> {
          probe.look(Duration.ofMinutes(1));
          return !probe.isOverdue();
        });
    assertThat(log).hasContent(before);
  }

  private static boolean ignoresNewClients(ConsoleWork work, Optional<Endpoint> primary) {
    assertRoutes(work, primary);
    return work.ignoresNewClients();
  }

  private void limitOpenFiles(int count) {
    var _ =
        TestInstance.run(
            PgFixture.OS_USER, "prlimit", "--pid=" + pid, "--nofile=%d:".formatted(count));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void aForgottenDisableOrPauseIsFound(String version) throws Exception {
    start(version);
    var console = console();
    var holds = new OperatorHolds();
    onConsole("DISABLE unmanaged");
    holds.look(console, Duration.ZERO);
    assertThat(holds.found().orElseThrow()).contains("ENABLE \"unmanaged\"");
    onConsole("PAUSE");
    holds.look(console, Duration.ofMinutes(1));
    assertThat(holds.found().orElseThrow()).contains("was paused");
    onConsole("RESUME");
    onConsole("ENABLE unmanaged");
    holds.look(console, Duration.ofMinutes(2));
    assertThat(holds.found()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void aPauseThatIsGivenUpNamesTheBackendsThatHeldItUp(String version) throws Exception {
    start(version);
    var client = inTransaction("postgres");
    Sql.execute(inTransaction("postgres"), "COMMIT");
    var backend = Sql.rows(client, "SELECT pg_backend_pid()", row -> row.getInt(1));
    var work = closedLater(work(host, socket));

    assertThat(work.perform(new PoolerAction.Prepare(1, HostClock.now().plusMinutes(1))))
        .isEqualTo(new PoolerResult.Done());
    assertThat(work.perform(new PoolerAction.Pause())).isEqualTo(new PoolerResult.Pending());
    assertThat(work.perform(new PoolerAction.Resume())).isEqualTo(new PoolerResult.Done());

    assertThat(work.blockers()).contains(backend);
    Sql.execute(inTransaction("postgres"), "COMMIT");
  }

  @Test
  void aLockoutIsReportedOnceThePrimaryConfirmsIt() throws Exception {
    var line = "host all all 192.0.2.0/24 scram-sha-256";
    var dynamic =
        DynamicSettingsReader.read(Map.of("postgresql", Map.of("pg_hba", List.of(line))))
            .settings();
    var login = new PrimaryLogin(host.postgres);
    var primary = new Endpoint("127.0.0.1", server.port);
    assertThat(login.refusal(dynamic, primary, true)).isEmpty();

    Files.writeString(Path.of(server.query("SHOW hba_file")), line);
    server.execute("SELECT pg_reload_conf()");
    TestHost.eventually("the refusal", () -> login.refusal(dynamic, primary, true).isPresent());
  }

  private static void assertRoutes(ConsoleWork work, Optional<Endpoint> primary) {
    assertThat(work.perform(new PoolerAction.Route(primary)))
        .isEqualTo(new PoolerResult.Routed(primary));
  }

  @Test
  void anEvictionAmongManyClientsNeedsLittleMemory() throws Exception {
    start("1.24");
    var client = inTransaction("postgres");
    for (var i = 0; i < 15_000; i++) {
      var idle = closedLater(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
      idle.write(StandardCharsets.US_ASCII.encode(STARTUP_PACKET));
      assertThat(idle.read(ByteBuffer.allocate(1024))).isPositive();
    }
    routeElsewhere();

    ChildJvm.run(Eviction.class, Map.of(), List.of(socket.toString()));

    assertThat(client.isValid(0)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void onlyConnectionsToThePreviousPrimaryAreClosed(String version) throws Exception {
    start(version);
    var client = inTransaction("postgres");
    var unmanaged = inTransaction("unmanaged");
    onConsole("RECONNECT");

    Eviction.main(new String[] {socket.toString()});
    assertThat(client.isValid(0)).isTrue();

    routeElsewhere();
    Eviction.main(new String[] {socket.toString()});
    assertThat(client.isValid(0)).isFalse();
    assertThat(unmanaged.isValid(0)).isTrue();
  }

  /** If it outlived its pool, it would run its queries as the role of the next new pool. */
  @Test
  void aClientThatIsProvingItsPasswordDoesNotOutliveItsPool() throws Exception {
    start("1.18", LOOKUP + "auth_query = " + AuthQuery.ON_CATALOG);
    createRoles();
    var url = "jdbc:postgresql://127.0.0.1:%d/postgres".formatted(port);
    var busy = closedLater(DriverManager.getConnection(url, "app", "secret"));
    Sql.execute(busy, "BEGIN");
    var proving = closedLater(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    proving.write(
        StandardCharsets.US_ASCII.encode("\0\0\0\044\0\3\0\0user\0app\0database\0postgres\0\0"));
    var answer = ByteBuffer.allocate(1024);
    assertThat(proving.read(answer)).isPositive();

    routeElsewhere();

    assertThat(busy.isValid(0)).isFalse();
    proving.configureBlocking(false);
    assertThat(proving.read(answer)).isPositive();
    assertThat(StandardCharsets.US_ASCII.decode(answer.flip()).toString())
        .containsSubsequence("SCRAM-SHA-256", "client_login_timeout");
    assertRoutes(
        closedLater(work(host, socket)), Optional.of(new Endpoint("127.0.0.1", server.port)));
    TestHost.eventually("a new client works", () -> admits("app", "secret"));
  }

  @Test
  void aNewAgentClosesNothingWhileItRoutesToTheLoadedTarget() throws Exception {
    start("1.18");
    var client = inTransaction("postgres");
    // The connection then has another address than the target, as after a change in DNS.
    var file = DatabasesFile.of(host.agent);
    file.write(
        new DatabasesFile.Content(
                host.endpoint(), host.agent.pgBouncer().databases(), new LoginFiles.Written(""))
            .text(),
        server.user);
    onConsole("RELOAD");

    routeElsewhere();

    assertThat(client.isValid(0)).isTrue();
  }

  @Test
  void aNameThatDoesNotResolveMakesNoConnectionStale() throws Exception {
    start("1.18");
    var client = inTransaction("postgres");
    // Java rejects this name without asking DNS.
    var unresolved = Optional.of(new Endpoint("0x7f.1", server.port));

    assertRoutes(closedLater(work(host, socket)), unresolved);
    Eviction.main(new String[] {socket.toString()});

    assertThat(client.isValid(0)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void theQueryOfTheCatalogAdmitsNoRoleWithAnExpiredOrNoPassword(String version) throws Exception {
    start(version, LOOKUP + "auth_query = " + AuthQuery.ON_CATALOG);
    createRoles();

    assertOnlyValidPasswordsAreAccepted();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24"})
  void anUnsafeQueryIsRepairedAndKeepsItsEdits(String version) throws Exception {
    start(version, LOOKUP + UNSAFE_QUERY);
    createRoles();
    server.execute("CREATE ROLE barred LOGIN PASSWORD 'secret'");
    var url = "jdbc:postgresql://127.0.0.1:%d/postgres".formatted(port);
    var connected = closedLater(DriverManager.getConnection(url, "app", "secret"));
    // An unpatched PgBouncer accepts this, and must not remember it.
    var _ = admits("expired", "md5");
    var primary = Optional.of(new Endpoint("127.0.0.1", server.port));

    assertThat(closedLater(work(host, socket)).perform(new PoolerAction.Route(primary)))
        .isEqualTo(new PoolerResult.Routed(primary));

    assertOnlyValidPasswordsAreAccepted();
    assertThat(admits("barred", "secret")).isFalse();
    assertThat(connected.isValid(0)).isTrue();
    onConsole("RELOAD");
    assertOnlyValidPasswordsAreAccepted();
  }

  /** Each leaves a server connection in the pool, so that PgBouncer alone decides on a login. */
  private void createRoles() throws SQLException {
    for (var role : List.of("app", "expired", "locked")) {
      server.execute(
          "SET password_encryption = 'scram-sha-256'; CREATE ROLE %s LOGIN PASSWORD 'secret'"
              .formatted(role));
      assertThat(admits(role, "secret")).isTrue();
    }
    server.execute("ALTER ROLE app VALID UNTIL '2999-01-01'");
    server.execute("ALTER ROLE expired VALID UNTIL '2020-01-01'");
    server.execute("ALTER ROLE locked PASSWORD NULL");
  }

  private void assertOnlyValidPasswordsAreAccepted() {
    assertThat(admits("app", "secret")).isTrue();
    assertThat(List.of("expired", "locked"))
        .noneMatch(it -> admits(it, "md5") || admits(it, "secret"));
  }

  private boolean admits(String role, String password) {
    var url = "jdbc:postgresql://127.0.0.1:%d/postgres".formatted(port);
    try (var client = DriverManager.getConnection(url, role, password)) {
      return client.isValid(0);
    } catch (SQLException e) {
      assertThat(e.getMessage()).containsPattern("authentication failed|no such user");
      return false;
    }
  }

  private void onConsole(String command) {
    var console = "host=%s port=%d user=pgbouncer".formatted(host.root(), port);
    TestInstance.run(
        PgFixture.OS_USER, TestInstance.BINARIES.program("psql"), "-Xc", command, console);
  }
}
