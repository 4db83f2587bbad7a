package dev.matriarch.multijvm.cluster;

import dev.matriarch.testkit.FreePorts;
import dev.matriarch.testkit.Target;
import java.sql.SQLException;

/**
 * A PostgreSQL server that subscribes to the table of a {@code WriteLog}. It ends with the cluster.
 */
public final class Subscriber {
  public static final String SLOT = "cdc";
  private static final String TABLE = "trial";

  private final TestCluster cluster;
  private final Place place;

  /** Starts the server, on the clients' host if the cluster has one. */
  public Subscriber(TestCluster cluster, PostgresPrograms programs) {
    this.cluster = cluster;
    var host = cluster.node(1).place().namespace().map(_ -> cluster.network().clients());
    place = new Place("127.0.0.1", 0, 0, FreePorts.next(), host);
    var data = cluster.directory("subscriber").resolve("data").toString();
    cluster.asPostgres(programs.path("initdb"), "-A", "trust", "--no-sync", data).require();
    cluster
        .asPostgres(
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
        .inside(host)
        .start(cluster.logs().resolve("subscriber.log"));
    cluster.await("the subscriber", TestCluster.TIMEOUT, () -> answers("SELECT 1", "1"));
    value("CREATE TABLE %s (id bigint PRIMARY KEY)".formatted(TABLE));
  }

  /**
   * Subscribes to the publication {@code everything}, and returns when the table is copied.
   *
   * @param options of {@code CREATE SUBSCRIPTION}
   */
  public void subscribe(String connection, String options) {
    value(
        "CREATE SUBSCRIPTION %s CONNECTION '%s' PUBLICATION everything WITH (%s)"
            .formatted(SLOT, connection, options));
    cluster.await(
        "the copy of the table",
        TestCluster.TIMEOUT,
        () -> answers("SELECT srsubstate FROM pg_subscription_rel", "r"));
  }

  /** Drops the subscription, its rows, and its slot on the primary. */
  public void unsubscribe() {
    value("DROP SUBSCRIPTION " + SLOT);
    value("TRUNCATE " + TABLE);
  }

  /** Drops the subscription and its rows, without contacting the cluster. */
  public void reset() {
    value("ALTER SUBSCRIPTION %s DISABLE".formatted(SLOT));
    value("ALTER SUBSCRIPTION %s SET (slot_name = NONE)".formatted(SLOT));
    value("DROP SUBSCRIPTION " + SLOT);
    value("TRUNCATE " + TABLE);
  }

  public Target target() {
    return () -> new Target.Link("subscriber", place.connect(place.namespace()));
  }

  public String table() {
    return TABLE;
  }

  /** The process that receives and applies the changes. */
  public long worker() {
    return Long.parseLong(value("SELECT pid FROM pg_stat_subscription WHERE relid IS NULL"));
  }

  /** Waits for the newest row of the primary. */
  public void awaitRowsOf(JvmNode leader) {
    var newest = leader.query("SELECT max(id) FROM " + TABLE).getFirst();
    cluster.await(
        "row %s on the subscriber".formatted(newest),
        TestCluster.TIMEOUT,
        () -> answers("SELECT count(*) FROM %s WHERE id = %s".formatted(TABLE, newest), "1"));
  }

  /** Asserts that the subscriber has exactly the primary's rows. Writes must have stopped. */
  public void assertEquals(JvmNode leader) {
    var rows = "SELECT count(*) || ' ' || md5(string_agg(id::text, ',' ORDER BY id)) FROM " + TABLE;
    var last = leader.query("SELECT max(id) + 1000000 FROM " + TABLE).getFirst();
    leader.execute("INSERT INTO %s VALUES (%s)".formatted(TABLE, last));
    awaitRowsOf(leader);
    var actual = value(rows);
    var expected = leader.query(rows).getFirst();
    if (!actual.equals(expected)) {
      throw new AssertionError(
          "count and hash of the rows: %s on the subscriber, %s on the primary"
              .formatted(actual, expected));
    }
  }

  /** The first value of the result, or an empty text. */
  public String value(String sql) {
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
    try (var connection = place.connect(place.namespace(), "user=postgres&socketTimeout=60");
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
