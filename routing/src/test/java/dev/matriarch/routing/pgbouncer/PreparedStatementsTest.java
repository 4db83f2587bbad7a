package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.PGStream;
import org.postgresql.core.QueryExecutorBase;

/** Clients with pgjdbc's defaults share the server connections of a real PgBouncer. */
@Tag("clients")
class PreparedStatementsTest {
  private static final List<String> HBA =
      List.of("local all all trust", "host all all 127.0.0.1/32 scram-sha-256");

  private static final int ROWS = 12;

  static Stream<String> versions() {
    return Stream.of(System.getProperty("tests.pgbouncer", "1.18,1.24,newest").split(",", -1));
  }

  @ParameterizedTest
  @MethodSource("versions")
  void eachRowGoesIntoItsTableAlsoAfterAReloadWithoutTheAgent(String version) throws Exception {
    try (var pooled = start(version, it -> it)) {
      var failures = insertInTurn(pooled);
      if (!version.equals("1.18")) {
        assertThat(failures).isEmpty();
      }

      TestHost.eventually("the agent's file has the settings", () -> isPersistent(pooled));
      synchronized (pooled) {
        console(pooled, "RELOAD");
        var _ = insertInTurn(pooled);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("versions")
  void aFileWithoutTheIncludeIsCuredWithItsOpenConnections(String version) throws Exception {
    UnaryOperator<String> own =
        it ->
            it.replaceFirst(
                "%include.*logins.ini",
                version.equals("1.24") ? "max_prepared_statements = 0" : "");
    try (var pooled = start(version, own)) {
      var _ = insertInTurn(pooled);

      try (var debits = new Client(pooled, "debits")) {
        debits.prepare();
        synchronized (pooled) {
          console(pooled, "RELOAD");
          // Its statement stays on the idle server connection.
          try (var credits = new Client(pooled, "credits")) {
            credits.prepare();
          }
        }
        pooled.round();
        debits.insert();
        debits.assertRows();
      }
    }
  }

  /** Go's lib/pq sends these messages for a query with parameters outside a transaction. */
  @ParameterizedTest
  @MethodSource("versions")
  void noClientExecutesTheUnnamedStatementOfAnother(String version) throws Exception {
    try (var pooled = start(version, it -> it);
        var credits = connect(pooled);
        var debits = connect(pooled)) {
      assertThat(exchange(credits, "P\0INSERT INTO credits VALUES ('credits')\0\0\0"))
          .isEqualTo("1");
      assertThat(exchange(debits, "P\0INSERT INTO debits VALUES ('debits')\0\0\0")).isEqualTo("1");

      assertThat(exchange(credits, "B" + "\0".repeat(8), "E" + "\0".repeat(5))).isEqualTo("E");
      assertThat(pooled.host.query("SELECT count(*) FROM debits")).isEqualTo("0");
    }
  }

  /** Sends messages, each a type and a body, and Sync. Returns the types of the answers. */
  private static String exchange(Connection connection, String... messages) throws Exception {
    var field = QueryExecutorBase.class.getDeclaredField("pgStream");
    field.setAccessible(true);
    var stream = (PGStream) field.get(connection.unwrap(BaseConnection.class).getQueryExecutor());
    for (var message : Stream.concat(Stream.of(messages), Stream.of("S")).toList()) {
      stream.sendChar(message.charAt(0));
      stream.sendInteger4(message.length() + 3);
      stream.send(message.substring(1).getBytes(StandardCharsets.US_ASCII));
    }
    stream.flush();
    var answers = new StringBuilder();
    while (true) {
      var type = (char) stream.receiveChar();
      stream.skip(stream.receiveInteger4() - 4);
      if (type == 'Z') {
        return answers.toString();
      }
      answers.append(type == 'S' ? "" : type);
    }
  }

  @Test
  void aPoolInSessionModeIsStillClearedForItsNextClient() throws Exception {
    try (var pooled = start("1.18", it -> it + "\n[users]\nmonitor = pool_mode=session\n")) {
      try (var first = connect(pooled)) {
        Sql.execute(first, "SET work_mem = '77MB'");
      }
      try (var next = connect(pooled)) {
        assertThat(Sql.value(next, "SHOW work_mem")).contains("4MB");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("versions")
  void theOptionalResetKeepsSessionStateFromOtherClients(String version) throws Exception {
    try (var pooled = start(version, it -> it.replace(";server_reset", "server_reset"));
        var first = connect(pooled);
        var next = connect(pooled)) {
      Sql.execute(
          first, "SET work_mem = '77MB'; SELECT pg_advisory_lock(1); CREATE TEMP TABLE mine ()");

      assertThat(
              Sql.value(
                  next,
                  "SELECT concat(current_setting('work_mem'), to_regclass('mine'), (SELECT objid"
                      + " FROM pg_locks WHERE locktype = 'advisory'))"))
          .contains("4MB");
      var _ = insertInTurn(pooled);
    }
  }

  private static PooledServer start(String version, UnaryOperator<String> edit) throws Exception {
    var pooled =
        new PooledServer(
            version, HBA, it -> edit.apply(it.replace("pool_size = 20", "pool_size = 1")));
    try (var connection = pooled.host.connect()) {
      Sql.execute(
          connection,
          "CREATE ROLE monitor LOGIN PASSWORD 'secret'; CREATE TABLE credits (meant text);"
              + " CREATE TABLE debits (meant text); GRANT ALL ON credits, debits TO monitor");
    }
    return pooled;
  }

  /** With the URL that 0.5.0 has printed, which applications keep. */
  private static Connection connect(PooledServer pooled) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/postgres?connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true"
            .formatted(pooled.port),
        "monitor",
        "secret");
  }

  private static void console(PooledServer pooled, String command) throws IOException {
    try (var console = pooled.console()) {
      var _ = console.run(command);
    }
  }

  private static boolean isPersistent(PooledServer pooled) throws IOException {
    var files = LoginFiles.of(pooled.host.agent);
    try (var console = pooled.console()) {
      var own = OperatorFile.read(console.setting("conffile"), files);
      return StatementIsolation.of(console, own, List.of()).isIn(files.written().values());
    }
  }

  /** Returns the failures of explicit transactions. The driver repeats a single statement. */
  private static List<String> insertInTurn(PooledServer pooled) throws IOException, SQLException {
    try (var credits = new Client(pooled, "credits");
        var debits = new Client(pooled, "debits")) {
      // Each names its statement on another server connection.
      credits.prepare();
      console(pooled, "RECONNECT");
      debits.prepare();
      for (var row = 0; row < 2 * ROWS; row++) {
        if (row == ROWS) {
          debits.assertRows();
          credits.assertRows();
          assertThat(List.of(credits.failures, debits.failures)).allMatch(List::isEmpty);
        }
        for (var client : List.of(credits, debits)) {
          client.connection.setAutoCommit(row < ROWS);
          client.insert();
        }
      }
      credits.assertRows();
      debits.assertRows();
      var failures = Stream.concat(credits.failures.stream(), debits.failures.stream()).toList();
      assertThat(failures).allMatch("26000"::equals);
      return failures;
    }
  }

  /** Inserts the name of its table into that table. */
  private static final class Client implements AutoCloseable {
    private final PooledServer pooled;
    private final String table;
    private final Connection connection;
    private final List<String> failures = new ArrayList<>();
    private int acknowledged;

    Client(PooledServer pooled, String table) throws SQLException {
      this.pooled = pooled;
      this.table = table;
      try (var direct = pooled.host.connect()) {
        Sql.execute(direct, "TRUNCATE " + table);
      }
      connection = connect(pooled);
    }

    /** pgjdbc names a statement at its fifth execution. */
    void prepare() throws SQLException {
      for (var row = 0; row < 5; row++) {
        insert();
      }
    }

    void insert() throws SQLException {
      try (var insert = connection.prepareStatement("INSERT INTO " + table + " VALUES (?)")) {
        insert.setString(1, table);
        insert.executeUpdate();
        if (!connection.getAutoCommit()) {
          connection.commit();
        }
        acknowledged++;
      } catch (SQLException e) {
        failures.add(e.getSQLState());
        if (!connection.getAutoCommit()) {
          connection.rollback();
        }
      }
    }

    /** All that it was told is committed is in its table, and nothing else. */
    void assertRows() throws SQLException {
      try (var direct = pooled.host.connect()) {
        assertThat(
                Sql.rows(
                    direct,
                    "SELECT meant, count(*) FROM %s GROUP BY 1".formatted(table),
                    row -> Map.entry(row.getString(1), row.getInt(2))))
            .as("the rows of %s", table)
            .containsExactly(Map.entry(table, acknowledged));
      }
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }
}
