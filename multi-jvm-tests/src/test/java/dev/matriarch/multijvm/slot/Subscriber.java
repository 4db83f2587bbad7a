package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.FreePorts;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A PostgreSQL server that subscribes to the table of a {@code Trial}. It ends with the cluster.
 */
final class Subscriber {
  static final String SLOT = "cdc";

  private final TestCluster cluster;
  private final Place place = new Place("127.0.0.1", 0, 0, FreePorts.next(), Optional.empty());
  private final String table;

  /**
   * Starts the server, and returns when it has copied the table.
   *
   * @param options of {@code CREATE SUBSCRIPTION}
   */
  Subscriber(TestCluster cluster, PostgresPrograms programs, String options) {
    this.cluster = cluster;
    var data = SlotCluster.directory(cluster, "subscriber").resolve("data").toString();
    SlotCluster.asPostgres(cluster, programs.path("initdb"), "-A", "trust", "--no-sync", data)
        .require();
    SlotCluster.asPostgres(
            cluster,
            programs.path("postgres"),
            "-D",
            data,
            "-p",
            Integer.toString(place.postgresPort()),
            "--listen_addresses=127.0.0.1",
            "--unix_socket_directories=",
            "--fsync=off",
            "--shared_buffers=16MB",
            "--dynamic_shared_memory_type=mmap",
            "--wal_retrieve_retry_interval=200ms",
            "--wal_receiver_status_interval=1")
        .start(cluster.logs().resolve("subscriber.log"));
    cluster.await("the subscriber", TestCluster.PATIENCE, () -> answers("SELECT 1", "1"));
    table =
        cluster
            .leader()
            .query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")
            .getFirst();
    value("CREATE TABLE %s (id bigint PRIMARY KEY)".formatted(table));
    value(
        "CREATE SUBSCRIPTION %s CONNECTION '%s' PUBLICATION everything WITH (%s)"
            .formatted(SLOT, SlotCluster.primary(cluster, "postgres", NodeFile.PASSWORD), options));
    cluster.await(
        "the copy of the table",
        TestCluster.PATIENCE,
        () -> answers("SELECT srsubstate FROM pg_subscription_rel", "r"));
  }

  String table() {
    return table;
  }

  /** The process that receives and applies the changes. */
  long worker() {
    return Long.parseLong(value("SELECT pid FROM pg_stat_subscription WHERE relid IS NULL"));
  }

  /** Waits for the newest row of the primary. */
  void awaitRowsOf(JvmNode leader) {
    var newest = leader.query("SELECT max(id) FROM " + table).getFirst();
    cluster.await(
        "row %s on the subscriber".formatted(newest),
        TestCluster.PATIENCE,
        () -> answers("SELECT count(*) FROM %s WHERE id = %s".formatted(table, newest), "1"));
  }

  /** Once writes have ended, it has all rows of the primary and no others. */
  void assertEquals(JvmNode leader) {
    var rows = "SELECT count(*) || ' ' || md5(string_agg(id::text, ',' ORDER BY id)) FROM " + table;
    var last = leader.query("SELECT max(id) + 1000000 FROM " + table).getFirst();
    leader.execute("INSERT INTO %s VALUES (%s)".formatted(table, last));
    awaitRowsOf(leader);
    assertThat(value(rows)).isEqualTo(leader.query(rows).getFirst());
  }

  /** The first value of the result, or an empty text. */
  String value(String sql) {
    try {
      return run(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  private boolean answers(String sql, String expected) {
    try {
      return run(sql).equals(expected);
    } catch (SQLException e) {
      return false;
    }
  }

  private String run(String sql) throws SQLException {
    try (var connection = place.connect(Optional.empty(), "user=postgres&socketTimeout=60");
        var statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (var rows = statement.getResultSet()) {
        return rows.next() ? String.valueOf(rows.getString(1)) : "";
      }
    }
  }
}
