package dev.matriarch.actors.password;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.sql.LookupRole;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationSteps;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.pooler.CatalogAccess;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import dev.matriarch.routing.pgbouncer.Console;
import dev.matriarch.routing.pgbouncer.LocalPoolers;
import dev.matriarch.routing.pgbouncer.LoginReview;
import dev.matriarch.routing.pgbouncer.PooledServer;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Logins through a real PgBouncer, compared with those to the server behind it. */
@Tag("clients")
class PooledLoginsTest {
  private static final String OWN_HOST = "host all all 127.0.0.1/32 scram-sha-256";
  private static final List<String> HBA =
      List.of(
          OWN_HOST,
          "host closed all all reject",
          "host all \"odd, name\" 127.0.1.9 255.255.255.255 reject",
          "host all all 127.0.1.77/24 md5",
          "hostssl all all 127.0.2.0/24 scram-sha-256",
          "host sameuser all 127.0.3.0/24 scram-sha-256",
          "host all +staff 127.0.4.0/24 scram-sha-256",
          "host all +staff 127.0.5.0/24 reject",
          "hostssl all all 127.0.6.0/24 scram-sha-256 clientcert=verify-full",
          "host all all 127.0.4.0/22 scram-sha-256",
          "host all near samenet scram-sha-256",
          "host all all samehost scram-sha-256");

  /** Role, password, database, address, sslmode, and whether PostgreSQL and PgBouncer admit it. */
  private static final String LOGINS =
      """
      app       | secret | app      | 127.0.1.1 | disable | yes | yes
      app       | wrong  | app      | 127.0.1.1 | disable | no  | no
      app       | secret | app      | 127.0.9.1 | require | no  | no
      app       | secret | closed   | 127.0.1.1 | disable | no  | no
      app       | secret | alias    | 127.0.1.1 | disable | no  | no
      odd, name | secret | app      | 127.0.1.1 | disable | yes | yes
      odd, name | secret | app      | 127.0.1.9 | disable | no  | no
      app       | secret | app      | 127.0.2.1 | require | yes | yes
      app       | secret | app      | 127.0.2.1 | disable | no  | no
      app       | secret | app      | 127.0.3.1 | disable | yes | yes
      app       | secret | postgres | 127.0.3.1 | disable | no  | no
      near      | secret | app      | 127.0.4.1 | disable | yes | yes
      near      | secret | app      | 127.0.5.1 | disable | no  | no
      app       | secret | app      | 127.0.5.1 | disable | yes | no
      app       | secret | app      | 127.0.6.1 | require | no  | no
      near      | secret | app      | 127.0.9.1 | disable | yes | yes
      expired   | secret | app      | 127.0.1.1 | disable | no  | no
      locked    | secret | app      | 127.0.1.1 | disable | no  | no
      disabled  | secret | app      | 127.0.1.1 | disable | no  | no
      limited   | secret | app      | 127.0.1.1 | disable | no  | no
      revoked   | secret | app      | 127.0.1.1 | disable | no  | no
      nobody    | secret | app      | 127.0.1.1 | disable | no  | no
      promoted  | secret | app      | 127.0.1.1 | disable | yes | no
      repl      | secret | postgres | 127.0.1.1 | disable | yes | no
      look'up   | secret | app      | 127.0.1.1 | disable | yes | no
      """;

  private static void logIn(PooledServer server, String role, String database) throws SQLException {
    try (var client =
        server.connect(server.port, role, "secret", database, "127.0.0.1", "disable")) {
      Sql.execute(client, "SELECT 1");
    }
  }

  private static String admits(PooledServer server, int port, String[] login) {
    try (var _ = server.connect(port, login[0], login[1], login[2], login[3], login[4])) {
      return "yes";
    } catch (SQLException e) {
      assertThat(e.getMessage()).startsWith("FATAL");
      return "no";
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void pgBouncerAdmitsNoOneWhomPostgresRefuses(String version) throws Exception {
    try (var server = new PooledServer(version, HBA, it -> it)) {
      var host = server.host;
      server.apply(PooledServer.secure());
      host.execute("CREATE DATABASE app");
      host.execute("CREATE DATABASE closed");
      // Each leaves a server connection in the pool, so that PgBouncer alone decides on a login.
      for (var role :
          List.of(
              "app",
              "odd, name",
              "near",
              "expired",
              "locked",
              "disabled",
              "limited",
              "revoked",
              "promoted")) {
        host.execute(
            "CREATE ROLE \"%s\" LOGIN PASSWORD 'secret'; GRANT CONNECT ON DATABASE app TO \"%1$s\""
                .formatted(role));
        logIn(server, role, "app");
      }
      logIn(server, "app", "alias");
      host.execute(
          """
          CREATE ROLE staff ROLE near; ALTER ROLE expired VALID UNTIL '2020-01-01';
          ALTER ROLE locked PASSWORD NULL; ALTER ROLE disabled NOLOGIN;
          ALTER ROLE limited CONNECTION LIMIT 0; ALTER ROLE promoted SUPERUSER;
          ALTER ROLE repl PASSWORD 'secret'; REVOKE CONNECT ON DATABASE app FROM PUBLIC, revoked
          """);
      server.round();
      assertThat(LOGINS.lines())
          .allSatisfy(line -> {
            var login = line.split(" *[|] ", -1);
            assertThat(
                    List.of(
                        admits(server, host.endpoint().port(), login),
                        admits(server, server.port, login)))
                .containsExactly(login[5], login[6]);
          });
      var console =
          "host=127.0.0.1 port=%d dbname=pgbouncer user=monitor password=secret"
              .formatted(server.port);
      assertThat(
              TestInstance.run(
                  Optional.empty(),
                  TestInstance.BINARIES.program("psql"),
                  "-XAtc",
                  "SHOW VERSION",
                  console))
          .contains("PgBouncer");
      assertThat(server.log()).doesNotContain("hba line", "could not parse");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void aClosedDatabaseAnUnknownRoleAndAWrongPasswordGetTheSameRefusal(String version)
      throws Exception {
    try (var server = new PooledServer(version, List.of(OWN_HOST), it -> it)) {
      var host = server.host;
      host.execute("CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE ROLE other LOGIN PASSWORD 'x'");
      for (var database : List.of("barred", "full")) {
        host.execute("CREATE DATABASE \"%s\"".formatted(database));
        logIn(server, "app", database);
      }
      host.execute("ALTER DATABASE barred ALLOW_CONNECTIONS false");
      host.execute("ALTER DATABASE \"full\" CONNECTION LIMIT 0");

      assertThat(List.of("other postgres", "nobody postgres", "app barred", "app full"))
          .allSatisfy(login ->
              assertThatThrownBy(
                      () -> logIn(server, login.split(" ", -1)[0], login.split(" ", -1)[1]))
                  .hasMessageEndingWith("SASL authentication failed"));

      host.execute("ALTER DATABASE barred ALLOW_CONNECTIONS true");
      logIn(server, "app", "barred");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void addressRulesForOneRoleRejectOtherLoginsBeforeThePassword(String version) throws Exception {
    var hba = List.of(OWN_HOST, "host all app,expired 127.0.1.0/24 scram-sha-256");
    try (var server = new PooledServer(version, hba, it -> it)) {
      server.apply(PooledServer.secure());
      server.host.execute(
          "CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE ROLE other LOGIN PASSWORD 'secret';"
              + " CREATE ROLE expired LOGIN PASSWORD 'secret' VALID UNTIL '2020-01-01'");

      assertThat(List.of("app", "other", "expired", "nobody"))
          .allSatisfy(role ->
              assertThatThrownBy(() ->
                      server.connect(server.port, role, "x", "postgres", "127.0.1.1", "disable"))
                  .hasMessageFindingMatch(
                      role.equals("app")
                          ? "SASL authentication failed"
                          : "login rejected|no authentication method is found"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void aFailedLoginBlocksNoDatabaseAndANewDatabaseWorksAtOnce(String version) throws Exception {
    try (var server = new PooledServer(version, List.of(OWN_HOST), it -> it)) {
      server.host.execute("CREATE ROLE app LOGIN PASSWORD 'secret'");
      assertThatThrownBy(() -> logIn(server, "nobody", "template1")).hasMessageContaining("FATAL");
      server.host.execute("CREATE DATABASE copied");
      assertThatThrownBy(() -> logIn(server, "nobody", "copied")).hasMessageContaining("FATAL");
      server.host.execute("DROP DATABASE copied");
      var login =
          new FutureTask<>(() -> {
            logIn(server, "app", "empty");
            return true;
          });
      synchronized (server) {
        server.host.execute("CREATE DATABASE empty TEMPLATE template0");
        Thread.startVirtualThread(login);
        TestHost.eventually(
            "the lookup waits",
            () ->
                server.host.answers(
                    "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'", "t"));
      }
      assertThat(login.get()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void aPrimaryWithAnotherAuthorityOrAddressGetsNoLogin(String version) throws Exception {
    try (var server = new PooledServer(version, List.of(OWN_HOST), it -> it)) {
      server.apply(PooledServer.secure());
      server.certify("other", "127.0.0.2");
      Files.copy(
          server.root.resolve("other.crt"),
          server.root.resolve("ca.crt"),
          StandardCopyOption.REPLACE_EXISTING);
      server.round();
      assertLookupFails(server, "certificate verify failed");
      server.host.execute("ALTER SYSTEM SET ssl_cert_file = '%s/other.crt'".formatted(server.root));
      server.host.execute("ALTER SYSTEM SET ssl_key_file = '%s/other.key'".formatted(server.root));
      server.host.execute("SELECT pg_reload_conf()");
      assertLookupFails(server, "not present in server certificate");
    }
  }

  /** As {@code doctor} tries it. */
  private static void assertLookupFails(PooledServer server, String logged) throws Exception {
    var nobody =
        PgConnection.to(server.host.endpoint(), new Credentials("nobody", Optional.of("secret")));
    TestHost.eventually(
        logged,
        () -> {
          assertThatThrownBy(() -> nobody.checkLoginThrough(server.socket, Duration.ofSeconds(1)))
              .message()
              .doesNotContain("authentication failed", "login rejected");
          return server.log().contains(logged);
        });
  }

  @Test
  void theRulesAreRefusedWhileTheyWouldLockAClientOut() throws Exception {
    try (var server = new PooledServer("1.18", HBA, it -> it)) {
      server.host.execute(
          "CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE ROLE dba LOGIN SUPERUSER PASSWORD"
              + " 'secret'");
      try (var _ =
              server.connect(server.port, "app", "secret", "postgres", "127.0.9.1", "disable");
          var _ = server.connect(server.port, "app", "secret", "postgres", "127.0.2.1", "require");
          var _ =
              server.connect(server.port, "dba", "secret", "postgres", "127.0.1.1", "disable")) {
        var member =
            new StatusBuilder(server.host.name())
                .pooler(new PoolerReport(PoolerReport.State.OPEN, 0))
                .build();
        assertThat(
                new LoginReview(server.host.postgres, server.host.dynamic(), PooledServer.secure())
                    .refusals(List.of(member))
                    .toString())
            .contains(
                "`matriarch install`",
                "app from 127.0.9.1",
                "dba from 127.0.1.1",
                "cannot evaluate +staff")
            .doesNotContain("127.0.2.1");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "1.24", "newest"})
  void anEarlierInstallationIsSecuredAndRotatedWithoutAFailedLogin(String version)
      throws Exception {
    var earlier =
        Matcher.quoteReplacement(
            "auth_user = look'up\nauth_query = " + AuthQuery.ON_CATALOG + "\n");
    try (var server =
            new PooledServer(
                version, List.of(OWN_HOST), it -> it.replaceFirst("%include.*", earlier));
        var load = new Load(server)) {
      var host = server.host;
      var local =
          new LocalPasswords(
              () -> host.agent,
              new RotationStore(host.postgres.agentDir(), _ -> {}),
              Optional.of(host.postgres),
              Optional::empty);
      host.execute("CREATE ROLE app LOGIN PASSWORD 'secret'");
      server.setAccess(CatalogAccess.GRANT);
      load.start();
      assertThat(server.logins.report(server.socket, List.of()))
          .contains(new PoolerReport.Logins(false, true));
      assertThat(
              local
                  .receive(Rotations.NONE, List.of(Account.PGBOUNCER))
                  .lookupObstacle()
                  .orElseThrow())
          .contains("`matriarch install`");

      server.configure(it -> it.replaceFirst("%include.*", earlier + "$0"));
      TestHost.eventually(
          "the function is used",
          () ->
              server
                  .logins
                  .report(server.socket, List.of())
                  .equals(Optional.of(new PoolerReport.Logins(true, false))));
      load.awaitMore();
      server.setAccess(CatalogAccess.REVOKE);
      server.apply(PooledServer.secure());
      load.awaitMore();

      try (var removedHost =
          server.connect(
              host.endpoint().port(), "look'up", "secret", "postgres", "127.0.0.1", "disable")) {
        rotate(server, local, "second");
        assertThat(removedHost.isValid(0)).isFalse();
      }
      try (var _ = beginConsoleLogin(server)) {
        rotate(server, local, "th\"ird");
      }
      load.reconnect();
      load.awaitMore();
      assertThat(server.log()).doesNotContain("authentication failed");
      for (var role : List.of("look'up", "look'up_spare")) {
        assertThatThrownBy(() ->
                PgConnection.to(host.endpoint(), new Credentials(role, Optional.of("second")))
                    .checkLogin())
            .hasMessageContaining("authentication failed");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.18", "newest"})
  void aPgBouncerThatMissedARotationUsesTheNewPassword(String version) throws Exception {
    try (var server = new PooledServer(version, List.of(OWN_HOST), it -> it)) {
      var host = server.host;
      host.execute("CREATE ROLE app LOGIN PASSWORD 'secret'");
      logIn(server, "app", "postgres");
      var local =
          new LocalPasswords(
              () -> host.agent,
              new RotationStore(host.postgres.agentDir(), _ -> {}),
              Optional.of(host.postgres),
              Optional::empty);

      synchronized (server) { // PgBouncer sees none of the phases
        rotate(server, local, "second", () -> {});
      }
      server.round();

      logIn(server, "app", "postgres");
      assertThat(server.log()).doesNotContain("authentication failed");
    }
  }

  /** In PgBouncer 1.18 it waits for a lookup until the login times out. */
  private static Socket beginConsoleLogin(PooledServer server) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port);
    var startup = "\0\3\0\0user\0nobody\0database\0pgbouncer\0\0";
    // That version disconnects a client whose startup packet arrives in parts.
    var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    out.writeInt(Integer.BYTES + startup.length());
    out.writeBytes(startup);
    out.flush();
    return socket;
  }

  private static void rotate(PooledServer server, LocalPasswords local, String wanted)
      throws IOException, SQLException {
    rotate(
        server,
        local,
        wanted,
        () ->
            assertThat(local.receive(Rotations.NONE, List.of(Account.PGBOUNCER)).lookupObstacle())
                .isEmpty());
  }

  private static void rotate(
      PooledServer server, LocalPasswords local, String wanted, Runnable share)
      throws IOException, SQLException {
    var achieved = RotationSteps.Achieved.NOTHING;
    while (true) {
      var stored = local.store().get().of(Account.PGBOUNCER);
      var step =
          RotationSteps.next(
              Account.PGBOUNCER,
              1,
              stored,
              RotatedSettings.lookup(server.host.agent).orElseThrow().password(),
              wanted,
              achieved);
      switch (step) {
        case RotationSteps.Save(var it) ->
            local.receive(new Rotations(Map.of(Account.PGBOUNCER, it)), List.of());
        case RotationSteps.Share() -> share.run();
        case RotationSteps.AlterRole() -> {
          try (var connection = server.host.connect()) {
            assertThat(LookupRole.rotate(connection, server.host.agent, true))
                .isInstanceOf(Outcome.Done.class);
          }
        }
        case RotationSteps.Finished() -> {
          return;
        }
      }
      server.setAccess(CatalogAccess.KEEP); // the primary's own correction can come at any time
      achieved = achieved.after(step, stored);
    }
  }

  /** Clients that log in again and again. */
  private static final class Load implements AutoCloseable {
    private final PooledServer server;
    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final AtomicInteger attempts = new AtomicInteger();
    private final ReadWriteLock pause = new ReentrantReadWriteLock(true);
    private final List<String> failures = new CopyOnWriteArrayList<>();

    Load(PooledServer server) {
      this.server = server;
    }

    void start() throws Exception {
      IntStream.range(0, 3).forEach(_ -> clients.execute(this::run));
      awaitMore();
    }

    private void run() {
      while (!clients.isShutdown()) {
        pause.readLock().lock();
        try {
          logIn(server, "app", "postgres");
        } catch (SQLException e) {
          failures.add(e.toString());
        } finally {
          pause.readLock().unlock();
        }
        attempts.incrementAndGet();
      }
    }

    /** RECONNECT fails the logins to the server that it interrupts, so none may be in progress. */
    void reconnect() {
      pause.writeLock().lock();
      try {
        var error =
            new LocalPoolers(server.host.postgres, server.host.dynamic())
                .ask(console -> {
                  Console.Condition isQuiet =
                      () ->
                          console
                              .run("SHOW POOLS", it -> !"0".equals(it.get("sv_login")))
                              .isEmpty();
                  assertThat(Console.await(Duration.ofMinutes(1), isQuiet)).isTrue();
                  return console.ask("RECONNECT").error();
                });
        assertThat(error).isEmpty();
      } finally {
        pause.writeLock().unlock();
      }
    }

    void awaitMore() throws Exception {
      var wanted = attempts.get() + 10;
      TestHost.eventually("more logins", () -> attempts.get() >= wanted);
    }

    @Override
    public void close() throws IOException {
      clients.close();
      var log =
          server
              .log()
              .lines()
              .filter(it -> !it.matches(".*(login attempt|client close).*"))
              .collect(Collectors.joining("\n"));
      // No console command prevents a login to the server between the last check and the reload.
      if (Pattern.compile("RELOAD command.*\n.*connect string changed").matcher(log).find()) {
        failures.removeIf(it -> it.contains("server_login_retry"));
      }
      assertThat(failures).withFailMessage("%s%n%s", failures, log).isEmpty();
    }
  }
}
