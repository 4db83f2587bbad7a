package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which databases a real PgBouncer serves, and how many connections of the server it takes. */
@Tag("clients")
class PoolLimitsTest {
  private static final String VERSIONS =
      "dev.matriarch.routing.pgbouncer.PreparedStatementsTest#versions";
  private static final List<String> ROLES = List.of("anna", "bert", "cleo");
  private static final Map<String, String> NAMED = Map.of("shop", "", "blog", "");

  /** That of the test's server. */
  private static final int MAX_CONNECTIONS = 50;

  private static final int CLIENTS_PER_POOL = 9;

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void onlyNamedDatabasesAreServedAlsoAfterAllWere(String version) throws Exception {
    try (var server = start(version)) {
      assertThat(pooledDatabase(server, "postgres")).isEqualTo("postgres");

      try (var connected = connect(server, server.port, "bert", "shop")) {
        server.apply(pooling(NAMED));
        TestHost.eventually("the entries are loaded", () -> hasLimits(server));
        assertThat(Sql.value(connected, "SELECT current_database()")).contains("shop");
      }
      assertThat(pooledDatabase(server, "shop")).isEqualTo("shop");
      assertRefused(server, "postgres");
      assertRefused(server, "matriarch");

      server.apply(pooling("none"));
      TestHost.eventually("the entries are gone", () -> !hasLimits(server));
      assertRefused(server, "shop");
    }
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void aBurstOfSeveralRolesLeavesRoomForLogins(String version) throws Exception {
    try (var server = start(version)) {
      server.apply(pooling(NAMED));
      TestHost.eventually("the entries are loaded", () -> hasLimits(server));

      burst(
          server,
          ROLES,
          () -> {
            connect(server, server.host.endpoint().port(), "anna", "shop").close();
            return assertThat(pooledSessions(server)).isBetween(20, MAX_CONNECTIONS / 2);
          });
      burst(
          server,
          ROLES.subList(1, 3),
          () -> assertThat(pooledDatabase(server, "shop")).isEqualTo("shop"));
    }
  }

  /** Runs the check while all clients are in a transaction, or wait for a connection. */
  private static void burst(PooledServer server, List<String> roles, Callable<?> check)
      throws Exception {
    var clients = new ArrayList<Connection>();
    var answers = new ArrayList<Future<?>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var database : NAMED.keySet()) {
        for (var role : roles) {
          for (var i = 0; i < CLIENTS_PER_POOL; i++) {
            clients.add(connect(server, server.port, role, database));
          }
        }
      }
      try (var shop = lock(server, "shop");
          var blog = lock(server, "blog")) {
        for (var client : clients) {
          answers.add(
              threads.submit(() -> Sql.value(client, "SELECT pg_advisory_xact_lock_shared(1)")));
        }
        TestHost.eventually("all clients wait", () -> isSettled(server, clients.size()));
        check.call();
        assertThat(List.of(shop.isClosed(), blog.isClosed())).containsOnly(false);
      }
      for (var answer : answers) {
        answer.get();
      }
    } finally {
      clients.forEach(Sql::discard);
    }
  }

  private static Connection lock(PooledServer server, String database) throws SQLException {
    var session = connect(server, server.host.endpoint().port(), "owner", database);
    var _ = Sql.value(session, "SELECT pg_advisory_lock(1)");
    return session;
  }

  private static boolean isSettled(PooledServer server, int clients) throws Exception {
    try (var console = server.console()) {
      var pools = console.run("SHOW POOLS");
      return sum(pools, "sv_login") == 0
          && sum(pools, "cl_waiting") + sum(pools, "sv_active") == clients;
    }
  }

  private static int sum(List<Map<String, String>> rows, String column) {
    return rows.stream().mapToInt(it -> Integer.parseInt(it.getOrDefault(column, ""))).sum();
  }

  private static int pooledSessions(PooledServer server) throws Exception {
    return Integer.parseInt(
        server.host.query(
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory'"
                + " OR usename = 'look''up'"));
  }

  private static boolean hasLimits(PooledServer server) throws Exception {
    try (var console = server.console()) {
      return !console.run("SHOW DATABASES", it -> "blog".equals(it.get("name"))).isEmpty();
    }
  }

  private static void assertRefused(PooledServer server, String database) {
    assertThatThrownBy(() -> pooledDatabase(server, database))
        .as(database)
        .hasMessageMatching("(?s).*(no such database|does not exist|database removed).*");
  }

  private static DynamicSettings pooling(Object databases) {
    return DynamicSettingsReader.read(
            Map.of(
                "pgbouncer",
                Map.of("databases", databases, "pool_percent", 50),
                "postgresql",
                Map.of("parameters", Map.of("max_connections", MAX_CONNECTIONS))))
        .settings();
  }

  private static PooledServer start(String version) throws Exception {
    var server =
        new PooledServer(
            version, List.of("host all all 127.0.0.1/32 scram-sha-256"), it -> it, "{}");
    for (var role : List.of("anna", "bert", "cleo", "owner")) {
      server.host.execute("CREATE ROLE %s LOGIN PASSWORD 'secret'".formatted(role));
    }
    for (var database : List.of("shop", "blog", "matriarch")) {
      server.host.execute("CREATE DATABASE " + database);
    }
    server.round();
    return server;
  }

  private static String pooledDatabase(PooledServer server, String database) throws SQLException {
    try (var client = connect(server, server.port, "anna", database)) {
      return Sql.value(client, "SELECT current_database()").orElseThrow();
    }
  }

  private static Connection connect(PooledServer server, int port, String role, String database)
      throws SQLException {
    return server.connect(port, role, "secret", database, "127.0.0.1", "disable");
  }
}
