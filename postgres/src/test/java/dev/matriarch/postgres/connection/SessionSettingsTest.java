package dev.matriarch.postgres.connection;

import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.postgres.InstanceStatus;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With defaults of server, database and role that would each break a session of the agent. */
@Tag("postgres")
class SessionSettingsTest {
  private static final List<String> HOSTILE =
      List.of(
          "default_transaction_isolation = serializable",
          "default_transaction_read_only = on",
          "search_path = public",
          "DateStyle = 'German'",
          "IntervalStyle = 'iso_8601'",
          "client_encoding = 'LATIN1'",
          "bytea_output = 'escape'",
          "exit_on_error = on",
          "local_preload_libraries = 'missing'");

  private static PgFixture fixture;
  private static Node primary;
  private static Node standby;

  @BeforeAll
  static void start() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    standby = fixture.copy("b", primary);
    standby.configure(HOSTILE.toArray(String[]::new));
    standby.follow(primary);
    standby.start();
    try (var connection = primary.connect();
        var statement = connection.createStatement()) {
      statement.execute("CREATE ROLE powerless");
      statement.execute("ALTER ROLE postgres SET role = powerless");
      for (var setting : HOSTILE) {
        statement.execute("ALTER DATABASE postgres SET " + setting);
      }
      for (var timeout : TestPrograms.TRAITS.sessionTimeouts()) {
        statement.execute("ALTER ROLE postgres SET %s = '10s'".formatted(timeout));
      }
      statement.execute("CREATE TABLE replayed ()");
    }
    PgFixture.eventually(() -> standby.query("SELECT to_regclass('replayed') IS NULL").equals("f"));
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  @Test
  void theAgentMonitorsAStandbyAndReadsItsPosition() throws Exception {
    assertThat(standby.status().role()).isInstanceOf(InstanceStatus.Standby.class);
    for (var server :
        List.of(
            PgConnection.localReplication(standby.settings()),
            PgConnection.to(standby.endpoint(), PgFixture.REPLICATION))) {
      assertThat(new ReplicationProtocol(server).identifySystem().position().timeline()).isOne();
    }
  }

  @Test
  void theAgentWritesOnAPrimary() throws Exception {
    primary.execute("ALTER ROLE repl NOLOGIN");
    try (var connection = PgConnection.local(primary.settings()).open("test", PATIENCE)) {
      PgFixture.assertDone(Roles.ensure(connection, primary.settings()));
    }
    assertThat(primary.query("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'repl'"))
        .isEqualTo("t");
  }

  @Test
  void noDefaultOfDatabaseOrRoleReachesASession() throws Exception {
    for (var server :
        List.of(
            PgConnection.local(primary.settings()),
            PgConnection.to(primary.endpoint(), PgFixture.SUPERUSER))) {
      try (var connection = server.open("test", PATIENCE)) {
        assertThat(ask(connection, "SELECT current_user")).isEqualTo("postgres");
        assertThat(
                ask(
                    connection,
                    """
                    SELECT coalesce(string_agg(name, ' '), '') FROM pg_settings
                     WHERE source IN ('database', 'user')\
                    """))
            .isEmpty();
      }
    }
  }

  @Test
  void aMissingSessionLibraryDoesNotLockTheAgentOut() throws Exception {
    try (var kept = primary.connect();
        var statement = kept.createStatement()) {
      statement.execute("ALTER ROLE postgres SET session_preload_libraries = 'missing'");
      try {
        assertThat(primary.status().role()).isInstanceOf(InstanceStatus.Primary.class);
      } finally {
        statement.execute("ALTER ROLE postgres RESET session_preload_libraries");
      }
    }
  }

  private static String ask(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }
}
