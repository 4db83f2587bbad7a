package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.pooler.CatalogAccess;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@Tag("postgres")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LookupRoleTest {
  private static final String CALL = LookupFunction.QUERY.replace("$1", "'owner'");
  private static final Credentials OWNER = new Credentials("owner", Optional.of("secret"));

  private final TestHost server =
      new TestHost(
          "a",
          TestPlace.directory("matriarch-postgres"),
          "",
          "    pgbouncer: {username: 'lo''ok\"u\\p?', password: \"it's\"}\n");
  private final Credentials role = server.settings().lookup().orElseThrow();

  LookupRoleTest() throws IOException {}

  @BeforeAll
  void start() throws Exception {
    assertThat(
            server.postgres.initialise(
                server.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}))
        .isInstanceOf(Outcome.Done.class);
    server.execute(
        "SET password_encryption = 'scram-sha-256'; CREATE ROLE owner LOGIN PASSWORD 'secret'");
    server.execute("CREATE DATABASE \"my app\" TEMPLATE template0 OWNER owner");
    server.execute("REVOKE CONNECT ON DATABASE \"my app\" FROM PUBLIC");
    run(
        server.settings().superuser(),
        "ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO owner");
    run(OWNER, "CREATE TABLE public.data ()");
    ensure(CatalogAccess.KEEP);
  }

  @AfterAll
  void stop() throws IOException {
    server.close();
  }

  private void ensure(CatalogAccess access) throws Exception {
    try (var connection = server.connect()) {
      assertThat(LookupRole.ensure(connection, server.agent, access))
          .isInstanceOf(Outcome.Done.class);
      assertThat(
              new LookupUpkeep()
                  .run(
                      server.postgres.local(),
                      connection,
                      new LookupFunction(role.username(), List.of())))
          .isEmpty();
    }
  }

  private Connection connect(Credentials as) throws SQLException {
    return PgConnection.to(server.endpoint(), as).in("my app").open("test", TestHost.PATIENCE);
  }

  private void run(Credentials as, String sql) throws SQLException {
    try (var connection = connect(as)) {
      Sql.execute(connection, sql);
    }
  }

  @Test
  void aDatabaseCanBeDroppedJustBeforeItsFunctionIsChecked() throws Exception {
    server.execute("CREATE DATABASE dropped");
    server.execute("CREATE DATABASE slow");
    var local = server.postgres.local();
    var lookups = PgConnection.to(server.endpoint(), role).in("dropped");
    try (var _ = lookups.open("test", TestHost.PATIENCE);
        var slow = local.in("slow").open("test", TestHost.PATIENCE);
        var connection = server.connect();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      // The newest database is checked first.
      Sql.execute(slow, "BEGIN; LOCK pg_proc");
      var function = new LookupFunction(role.username(), List.of());
      var _ = threads.submit(() -> new LookupUpkeep().run(local, connection, function));
      awaitLock("NOT granted");
      var drop =
          threads.submit(() -> {
            server.execute("DROP DATABASE dropped");
            return true;
          });
      awaitLock("classid = 'pg_database'::regclass AND mode = 'AccessExclusiveLock'");
      Sql.execute(slow, "ROLLBACK");

      assertThat(drop.get()).isTrue();
    }
  }

  @Test
  void aSlowDatabaseDelaysNoOtherDutyAndANewOneIsNext() throws Exception {
    server.execute("CREATE DATABASE older TEMPLATE template0");
    server.execute("CREATE DATABASE locked TEMPLATE template0");
    server.execute("CREATE ROLE anna LOGIN PASSWORD 'secret'");
    var local = server.postgres.local();
    var anna = PgConnection.to(server.endpoint(), new Credentials("anna", Optional.of("secret")));
    var function = new LookupFunction(role.username(), List.of());
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var session = anna.open("test", TestHost.PATIENCE);
        var locked = local.in("locked").open("test", TestHost.PATIENCE);
        var connection = server.connect()) {
      Sql.execute(locked, "BEGIN; LOCK pg_proc IN SHARE MODE");
      var round = threads.submit(() -> new LookupUpkeep().run(local, connection, function));
      awaitLock("NOT granted");

      server.execute("CREATE DATABASE newer TEMPLATE template0");
      server.execute("ALTER ROLE anna RENAME TO former; CREATE ROLE anna");
      TestHost.eventually(
          "the session or the round ends", () -> round.isDone() || !session.isValid(0));
      assertThat(session.isValid(0)).isFalse();
      Sql.execute(locked, "ROLLBACK");
      assertThat(round.get()).isEmpty();
    }
    assertThat(definedBy("newer")).isLessThan(definedBy("older"));
  }

  /** The transaction that has created the function. */
  private long definedBy(String database) throws SQLException {
    try (var connection = server.postgres.local().in(database).open("test", TestHost.PATIENCE)) {
      return Sql.row(
          connection,
          "SELECT xmin FROM pg_proc WHERE oid = '%s'::regproc".formatted(LookupFunction.NAME),
          row -> row.getLong(1));
    }
  }

  @Test
  void noTimeoutAndNoLoginTriggerOfTheSiteAppliesToTheRole() throws Exception {
    server.execute("CREATE DATABASE strict TEMPLATE template0");
    var database = server.postgres.local().in("strict");
    if (TestPrograms.TRAITS.hasLoginTriggers()) {
      try (var admin = database.open("test", TestHost.PATIENCE)) {
        Sql.execute(
            admin,
            """
            CREATE FUNCTION public.refuse() RETURNS event_trigger LANGUAGE plpgsql
              AS 'BEGIN RAISE EXCEPTION ''not an application''; END';
            CREATE EVENT TRIGGER refuse ON login EXECUTE FUNCTION public.refuse()\
            """);
      }
    }
    for (var timeout : TestPrograms.TRAITS.sessionTimeouts()) {
      server.execute("ALTER DATABASE strict SET %s = '1min'".formatted(timeout));
    }
    ensure(CatalogAccess.KEEP);

    // As PgBouncer logs in: without options.
    var url = "jdbc:postgresql://%s/strict".formatted(server.endpoint().format());
    try (var lookup =
        DriverManager.getConnection(url, role.username(), role.password().orElseThrow())) {
      for (var timeout : TestPrograms.TRAITS.sessionTimeouts()) {
        assertThat(Sql.value(lookup, "SHOW " + timeout)).contains("0");
      }
    }
  }

  @Test
  void anUnknownRoleHasTheIterationsOfARealOne() throws SQLException {
    server.execute(
        "CREATE ROLE hardened PASSWORD 'SCRAM-SHA-256$20000:%s==$%s=:%2$s='"
            .formatted("A".repeat(22), "A".repeat(43)));
    var all = "SELECT DISTINCT split_part(%s, ':', 1) FROM %s ORDER BY 1";
    var unknown = "generate_series(1, 200) n, %s('nobody' || n)".formatted(LookupFunction.NAME);
    try (var lookup = connect(role);
        var admin = server.connect()) {
      var real = all.formatted("rolpassword", "pg_authid WHERE rolpassword ~ '^SCRAM'");
      assertThat(Sql.rows(lookup, all.formatted("secret", unknown), row -> row.getString(1)))
          .contains("SCRAM-SHA-256$20000")
          .isEqualTo(Sql.rows(admin, real, row -> row.getString(1)));
    } finally {
      server.execute("DROP ROLE hardened");
    }
  }

  private void awaitLock(String condition) throws Exception {
    TestHost.eventually(
        condition,
        () -> server.answers("SELECT count(*) > 0 FROM pg_locks WHERE " + condition, "t"));
  }

  @Test
  void theRoleReadsTablesOnlyWhileAnEarlierPgBouncerNeedsThat() throws Exception {
    ensure(CatalogAccess.GRANT);
    ensure(CatalogAccess.KEEP);
    run(role, "TABLE pg_authid");
    ensure(CatalogAccess.REVOKE);
    for (var table : List.of("pg_authid", "public.data")) {
      assertThatThrownBy(() -> run(role, "TABLE " + table))
          .hasMessageContaining("permission denied");
    }
  }

  @Test
  void theOwnerOfADatabaseCanNeitherUseNorChangeTheFunction() throws SQLException {
    run(OWNER, "CREATE VIEW public.pg_authid AS SELECT 1");
    try (var lookup = connect(role);
        var owner = connect(OWNER)) {
      Sql.execute(
          lookup, "SET search_path = public, pg_catalog; SET standard_conforming_strings = off");
      assertThat(Sql.row(lookup, CALL, Sql::columns).getLast()).startsWith("SCRAM");
      assertThat(Sql.rows(owner, CALL, Sql::columns)).isEmpty();
    }
    for (var change :
        List.of(
            "DROP FUNCTION " + LookupFunction.NAME,
            "ALTER SCHEMA information_schema RENAME TO mine",
            "CREATE FUNCTION "
                + LookupFunction.NAME
                + "(name) RETURNS int LANGUAGE sql AS 'SELECT 1'")) {
      assertThatThrownBy(() -> run(OWNER, change))
          .hasMessageFindingMatch("must be owner|permission denied");
    }
  }

  @Test
  void aRefusedRoleHasAConstantSaltAndKeysThatMatchNoPassword() throws SQLException {
    server.execute(
        "SET password_encryption = 'scram-sha-256'; CREATE ROLE outsider LOGIN PASSWORD 'secret'");
    var own = server.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'outsider'");
    try (var lookup = connect(role)) {
      var secrets = new ArrayList<String>();
      for (var name : List.of("outsider", "nobody", "nobody", "somebody")) {
        secrets.add(Sql.row(lookup, CALL.replace("owner", name), Sql::columns).getLast());
      }
      assertThat(secrets).allMatch(it -> it.matches("SCRAM-SHA-256[$]4096:.{24}[$]A{43}=:A{43}="));
      assertThat(secrets.getFirst()).startsWith(own.substring(0, own.lastIndexOf('$')));
      assertThat(secrets.get(1)).isEqualTo(secrets.get(2)).isNotEqualTo(secrets.get(3));
    }
  }

  @Test
  void aDumpHasNoTraceOfTheFunction() {
    var where =
        "host=127.0.0.1 port=%d dbname='my app' user=owner password=secret"
            .formatted(server.endpoint().port());
    var dump = server.root().resolve("dump");
    assertThat(
            PgCommand.of(
                    Optional.empty(),
                    List.of(TestPrograms.BINARIES.program("pg_dump"), "--file=" + dump, where))
                .runToSuccess(TestHost.PATIENCE))
        .isInstanceOf(Outcome.Done.class);
    assertThat(dump).content().contains("public.data").doesNotContain("information_schema");
  }

  @Test
  void aNewPasswordHasTheServersIterationsAndNotTheExpiryOfTheOldOne() throws SQLException {
    server.execute("CREATE ROLE old LOGIN VALID UNTIL '2020-01-01'");
    var old = new Credentials("old", Optional.of("new"));
    try (var connection = server.connect()) {
      var iterations = connection.getMetaData().getDatabaseMajorVersion() < 16 ? 4096 : 5000;
      Sql.execute(
          connection,
          "SELECT set_config(name, '5000', false) FROM pg_settings WHERE name ="
              + " 'scram_iterations'");
      assertThat(Roles.setPassword(connection, old)).isInstanceOf(Outcome.Done.class);
      assertThat(server.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'old'"))
          .startsWith("SCRAM-SHA-256$" + iterations);
    }
    PgConnection.to(server.endpoint(), old).checkLogin();
    server.execute("DROP ROLE old");
  }
}
