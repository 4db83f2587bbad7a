package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.postgres.Wraparound;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Servers whose counters {@code pg_resetwal} has moved close to their limits. */
@Tag("postgres")
class WraparoundQueryTest {
  private static final String MULTIXACT =
      "BEGIN; SELECT FROM t FOR SHARE; SAVEPOINT s; SELECT FROM t FOR UPDATE; COMMIT";
  private static final String SLOT =
      "SELECT pg_create_logical_replication_slot('orders', 'pgoutput')";

  private static Node primary(PgFixture fixture) throws Exception {
    var node = fixture.copy("a");
    node.configure(
        "wal_level = logical", "max_prepared_transactions = 2", "autovacuum_naptime = 1");
    node.start();
    node.execute("CREATE TABLE t AS SELECT 1 AS id; CREATE TABLE held ()");
    return node;
  }

  /** Restarts the server with other counters, and with the file that they point into. */
  private static void reset(Node node, String option, String file) throws IOException {
    node.stop();
    run("pg_resetwal", option, node.dataDir().toString());
    PgFixture.own(Files.write(node.dataDir().resolve(file), new byte[256 << 10]));
    node.start();
  }

  private static List<Condition> conditions(Node node) throws SQLException {
    try (var connection = node.connect()) {
      var holders = WraparoundQuery.holders(connection);
      return WraparoundQuery.counters(connection).stream()
          .flatMap(it -> it.condition(holders).stream())
          .toList();
    }
  }

  /** Repeats the statement until the alarm, and shows that only then the server refuses it. */
  private static Condition exhaust(Node node, String sql, String refusal) throws SQLException {
    assertThat(conditions(node)).map(Condition::code).containsExactly("wraparound_near");
    while (conditions(node).getFirst().code().equals("wraparound_near")) {
      node.execute(sql);
    }
    assertThatThrownBy(() -> node.execute(sql)).hasMessageContaining(refusal);
    return conditions(node).getFirst();
  }

  private static int version(Node node) throws SQLException {
    return Integer.parseInt(node.query("SHOW server_version_num")) / 10_000;
  }

  private static void vacuumAll(Node node) throws Exception {
    var statement =
        conditions(node).stream()
            .findFirst()
            .flatMap(Condition::advice)
            .map(it -> it.replaceFirst(".*: ", ""));
    for (var database : List.of("postgres", "template1")) {
      var login =
          "host=127.0.0.1 port=%d user=postgres password='%s' dbname=%s"
              .formatted(
                  node.port(),
                  PgFixture.SUPERUSER.password().orElseThrow().replace("\\", "\\\\"),
                  database);
      // Autovacuum may have been faster.
      statement.ifPresent(it -> run("psql", "-Xc", it, login));
    }
    eventually(() -> conditions(node).isEmpty()); // template0 is left to autovacuum
  }

  private static void run(String program, String... arguments) {
    var words = new ArrayList<>(List.of(PgFixture.BIN.resolve(program).toString()));
    words.addAll(List.of(arguments));
    assertDone(PgCommand.of(PgFixture.OS_USER, words).runToSuccess(PgFixture.PATIENCE));
  }

  @Test
  void theAlarmBeginsWithTheFirstRefusedWriteAndItsHintEndsIt() throws Exception {
    try (var fixture = new PgFixture()) {
      var node = primary(fixture);
      node.execute(SLOT);
      assertThat(conditions(node)).isEmpty();
      var held = Long.parseLong(node.query("SELECT catalog_xmin FROM pg_replication_slots"));
      var next = held + Integer.MAX_VALUE - (version(node) < 14 ? 1_000_000 : 3_000_000) - 20;
      var halfway = 1L << 30;
      reset(node, "-x" + halfway, "pg_xact/%04X".formatted(halfway >> 20));
      assertThat(conditions(node).getFirst().text())
          .isEqualTo(
              "PostgreSQL has used 50% of its transaction IDs, and refuses all writes at 100%."
                  + " Vacuum is held back by replication slot 'orders' in database postgres");

      // Once autovacuum has done what the slot permits, the limit stands still.
      eventually(() ->
          node.answers(
              "SELECT bool_and(datfrozenxid::text::bigint >= %d) FROM pg_database".formatted(held),
              "t"));
      reset(node, "-x" + next, "pg_xact/%04X".formatted(next >> 20));
      var alarm = exhaust(node, "INSERT INTO t VALUES (2)", "is not accepting commands");

      assertThat(alarm.text()).startsWith("PostgreSQL refuses all writes").contains("'orders'");
      node.execute(alarm.advice().orElseThrow().replaceAll(".*run (SELECT .*?\\)).*", "$1"));
      vacuumAll(node);
      node.execute("INSERT INTO t VALUES (3)");
    }
  }

  @Test
  void theAlarmBeginsWithTheFirstRefusedMultixact() throws Exception {
    try (var fixture = new PgFixture()) {
      var node = primary(fixture);
      node.execute("BEGIN; LOCK held; PREPARE TRANSACTION 'blocks vacuum'");
      var next = Integer.MAX_VALUE - (version(node) < 14 ? 100 : 3_000_000) - 20;
      assumeTrue(version(node) < 19, "the files have another layout");
      reset(node, "-m%d,1".formatted(next), "pg_multixact/offsets/%04X".formatted(next >> 16));

      assertThat(exhaust(node, MULTIXACT, "is not accepting commands").text())
          .contains("run out of multixact IDs", "the oldest rows of database");

      node.execute("COMMIT PREPARED 'blocks vacuum'");
      vacuumAll(node);
      node.execute(MULTIXACT);
    }
  }

  @Test
  void multixactMembersRunOutLongBeforeTheIds() throws Exception {
    try (var fixture = new PgFixture()) {
      var node = primary(fixture);
      assumeTrue(version(node) < 19, "the members are not limited");
      node.execute(MULTIXACT);
      node.execute("BEGIN; LOCK held; PREPARE TRANSACTION 'blocks vacuum'");
      var perFile = 52_352;
      var next = (1L << 32) - perFile - 1;
      var last = next / perFile;
      for (var file = 1; file < last; file++) {
        Files.createFile(node.dataDir().resolve("pg_multixact/members/%04X".formatted(file)));
      }
      assertThat(conditions(node).getFirst().text()).contains("99% of its multixact members");

      reset(node, "-O" + next, "pg_multixact/members/%04X".formatted(last));

      assertThatThrownBy(() -> node.execute(MULTIXACT)).hasMessageContaining("limit exceeded");
      assertThat(conditions(node).getFirst().text()).contains("run out of multixact members");
    }
  }

  @Test
  void eachHolderIsNamedBeforeThoseThatItHoldsBack() throws Exception {
    try (var fixture = new PgFixture()) {
      var node = primary(fixture);
      var standby = fixture.copy("b", node);
      standby.configure("hot_standby_feedback = on", "wal_receiver_status_interval = 1");
      standby.follow(node);
      standby.start();
      node.execute(SLOT);
      try (var report = standby.connect();
          var reader = node.connect();
          var writer = node.connect()) {
        var pids = "SELECT pg_backend_pid()";
        var reading = Sql.value(reader, pids).orElseThrow();
        var writing = Sql.value(writer, pids).orElseThrow();
        node.execute("BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'it''s old'");
        Sql.execute(writer, "BEGIN; INSERT INTO t VALUES (3)");
        for (var it : List.of(report, reader)) {
          Sql.execute(it, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        }
        eventually(() -> node.answers("SELECT count(backend_xmin) FROM pg_stat_replication", "1"));
        for (var i = 0; i < 10; i++) {
          node.execute("SELECT pg_current_xact_id()");
        }

        for (var expected :
            List.of(
                "prepared transaction 'it''s old' in database postgres",
                "process " + writing,
                "replication slot 'orders'",
                "process " + reading)) {
          var named = withLimitOfTen(node);
          assertThat(named.text()).contains(expected);
          var cure = "(?:COMMIT PREPARED '.*?old'|SELECT \\w+\\(.*?\\))";
          node.execute(named.advice().orElseThrow().replaceAll(".*?(" + cure + ").*", "$1"));
          eventually(() -> !withLimitOfTen(node).text().contains(expected));
        }
        assertThat(withLimitOfTen(node).text()).endsWith("feedback from standby 'b'");
      }
    }
  }

  private static Condition withLimitOfTen(Node node) throws SQLException {
    try (var connection = node.connect()) {
      return new Wraparound(Wraparound.Counter.TRANSACTION_IDS, "postgres", 10, 10, 10)
          .condition(WraparoundQuery.holders(connection))
          .orElseThrow();
    }
  }
}
