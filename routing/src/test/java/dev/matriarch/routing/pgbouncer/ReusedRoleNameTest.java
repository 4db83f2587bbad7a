package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A real PgBouncer pools connections by the name of the role, which can pass to another role. */
@Tag("clients")
class ReusedRoleNameTest {
  @ParameterizedTest
  @MethodSource("dev.matriarch.routing.pgbouncer.PreparedStatementsTest#versions")
  void aNewRoleDoesNotGetTheSessionsOfItsNamesake(String version) throws Exception {
    try (var server =
        new PooledServer(version, List.of("host all all 127.0.0.1/32 scram-sha-256"), it -> it)) {
      server.host.execute("CREATE ROLE anna LOGIN PASSWORD 'secret'");
      var first = pooledSession(server);
      server.round();
      server.host.execute("ALTER ROLE anna RENAME TO former");
      server.round();
      assertThat(exists(server, first)).as("while no role has the name").isTrue();

      try (var direct = connect(server, server.host.endpoint().port(), "former")) {
        server.host.execute("CREATE ROLE anna LOGIN PASSWORD 'secret'");
        awaitEnd(server, first);
        assertThat(Sql.value(direct, "SELECT current_user")).contains("former");
      }
      var second = pooledSession(server);

      server.round();
      server.host.execute("DROP ROLE anna; CREATE ROLE anna LOGIN PASSWORD 'secret'");
      awaitEnd(server, second);
      assertThat(pooledSession(server)).isNotEqualTo(second);
    }
  }

  /** Returns the PID of a session that runs as anna, and stays in the pool. */
  private static String pooledSession(PooledServer server) throws SQLException {
    try (var client = connect(server, server.port, "anna")) {
      assertThat(Sql.value(client, "SELECT current_user")).contains("anna");
      return Sql.value(client, "SELECT pg_backend_pid()").orElseThrow();
    }
  }

  private static Connection connect(PooledServer server, int port, String role)
      throws SQLException {
    return server.connect(port, role, "secret", "postgres", "127.0.0.1", "disable");
  }

  private static void awaitEnd(PooledServer server, String pid) throws Exception {
    TestHost.eventually("the session has ended", () -> !exists(server, pid));
  }

  private static boolean exists(PooledServer server, String pid) throws Exception {
    return server
        .host
        .query("SELECT count(*) FROM pg_stat_activity WHERE pid = " + pid)
        .equals("1");
  }
}
