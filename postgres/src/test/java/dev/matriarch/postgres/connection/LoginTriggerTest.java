package dev.matriarch.postgres.connection;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static dev.matriarch.postgres.TestHost.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.postgres.sql.WriteProbe;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.sync.StandbyNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each login inserts a row and each statement is logged, on a primary whose synchronous standby is
 * gone.
 */
@Tag("postgres")
class LoginTriggerTest {
  private static final Path BIN = TestPrograms.unpacked("postgresql", "18");

  private static TestHost host;
  private static Path copy;

  @BeforeAll
  static void start() throws Exception {
    var rewind = "    rewind: {username: rewinder, password: secret}\n";
    var logging =
        ", log_line_prefix: '%u/%a ', log_statement: all, log_duration: on,"
            + " log_min_duration_statement: 0, log_min_duration_sample: 0,"
            + " log_transaction_sample_rate: 1, log_replication_commands: on, pgaudit.log: all,"
            + " shared_preload_libraries: auto_explain, auto_explain.log_min_duration: 0";
    host = new TestHost("a", TestPlace.directory("matriarch"), logging, "", rewind, BIN);
    var lease = HostClock.bootMillis() + 600_000;
    assertDone(host.postgres.initialise(host.dynamic(), () -> lease, _ -> {}));
    assertDone(host.postgres.stop(false));
    copy = host.root().resolve("copy");
    var cp = List.of("cp", "-a", host.dataDir().toString(), copy.toString());
    assertDone(PgCommand.of(Optional.empty(), cp).runToSuccess(PATIENCE));
    assertDone(host.postgres.startPrimary(host.dynamic(), StandbyNames.NONE, () -> lease, _ -> {}));
    try (var admin = host.connect()) {
      Sql.execute(
          admin,
          """
          CREATE TABLE logins (role name);
          CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
            AS 'BEGIN INSERT INTO logins VALUES (session_user); END';
          CREATE EVENT TRIGGER audit ON login EXECUTE FUNCTION audit()\
          """);
      Sql.execute(admin, "ALTER SYSTEM SET synchronous_standby_names = gone");
      Sql.execute(admin, "SELECT pg_reload_conf()");
      TestHost.eventually(
          "a client's login waits for the standby",
          () -> {
            Thread.ofVirtual().start(() -> host.answers("SELECT 1", "1")).join(200);
            return Sql.value(admin, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
                .isPresent();
          });
    }
  }

  @AfterAll
  static void stop() throws Exception {
    host.close();
  }

  @Test
  void theAgentMonitorsAndFencesItsOwnServer() throws Exception {
    try (var query = new StatusQuery(host.postgres::local, PATIENCE)) {
      assertThat(query.ask()).isInstanceOf(StatusQuery.Answer.Answered.class);
    }
    assertThat(
            new WriteProbe(host.postgres.local(), PATIENCE)
                .attempt(Optional.empty(), true, _ -> {}))
        .isInstanceOf(CommitAnswer.Written.class);
    var replication = new ReplicationProtocol(PgConnection.localReplication(host.settings()));
    assertThat(replication.identifySystem().position().timeline()).isOne();
  }

  @Test
  void theAgentsStatementsAreNotLoggedAndAClientsAre() throws Exception {
    var log = host.postgres.resources().guardian().controlDir().resolve("postgresql.log");
    try (var own = host.postgres.local().open(PgConnection.SHORT_JOB, PATIENCE);
        var query = new StatusQuery(host.postgres::local, PATIENCE)) {
      // Loaded, pgaudit reads this value.
      assertThat(Sql.value(own, "SELECT current_setting('pgaudit.log')")).contains("role");
      assertThat(query.ask()).isInstanceOf(StatusQuery.Answer.Answered.class);
    }
    new ReplicationProtocol(PgConnection.localReplication(host.settings())).identifySystem();
    var rewinder = PgConnection.to(host.endpoint(), host.settings().rewind().orElseThrow());
    try (var client = rewinder.open(PgConnection.SHORT_JOB, PATIENCE)) {
      Sql.execute(client, "SELECT 'of a client'");
    }
    TestHost.eventually("the log", () -> Files.readString(log).contains("of a client"));
    assertThat(Files.readAllLines(log)).noneMatch(it -> it.startsWith("postgres/Patroni LOG"));
  }

  @Test
  void anotherMemberLogsInAsARoleThatCannotTurnTheTriggerOff() throws Exception {
    var server = PgConnection.to(host.endpoint(), host.settings().rewind().orElseThrow());
    try (var connection = server.open(PgConnection.SHORT_JOB, PATIENCE)) {
      assertThat(Sql.value(connection, "SHOW search_path")).contains("pg_catalog");
    }
    try (var own = host.postgres.local().open(PgConnection.SHORT_JOB, PATIENCE)) {
      assertThat(Sql.value(own, "SELECT role FROM public.logins WHERE role = 'rewinder'"))
          .isPresent();
    }
  }

  @Test
  void pgRewindLogsIn() {
    var tools = host.postgres.resources().tools().found().orElseThrow();
    var rewind =
        new Rewind(
            BIN,
            PgFixture.OS_USER,
            copy,
            host.postgres.agentDir(),
            host.postgres.resources().mark(),
            Optional.empty(),
            Rewind.Archive.NONE,
            new CrashRecovery(tools.binaries(), tools.user(), copy, PATIENCE),
            List.of());
    var source =
        new Rewind.Source(host.endpoint(), host.settings().rewind().orElseThrow(), 1, false);

    assertThat(
            assertTimeoutPreemptively(
                PATIENCE, () -> rewind.from(source, PgFixture.watch(host.endpoint()), () -> {})))
        .isInstanceOf(Rewind.Result.NotRequired.class);
  }

  /** pgBackRest's role is configured elsewhere, and need not be a superuser. */
  @Test
  void anotherProgramLogsInAsAnyRole() {
    var environment =
        Map.of("PGPASSWORD", "secret", "PGOPTIONS", SessionSettings.forProgram(host.dataDir()));
    var url = "postgres://rewinder@%s/postgres".formatted(host.endpoint().format());
    var psql = List.of(BIN.resolve("psql").toString(), "-Xwc", "SELECT 1", url);

    assertDone(new PgCommand(PgFixture.OS_USER, psql, environment).runToSuccess(PATIENCE));
  }
}
