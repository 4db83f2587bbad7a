package dev.matriarch.testkit;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The acknowledged rows of one table. Each attempt has a unique key. Thread-safe. */
public final class WriteLog {

  /** Concurrent writers record their rows out of order by less than this. */
  private static final long DISORDER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String table;
  private final Consumer<SQLException> onFailure;
  private final Map<Integer, String> nodeOfPort;
  private final AtomicLong ids = new AtomicLong();
  private final AtomicLong sessions = new AtomicLong();
  private final List<AcknowledgedRow> rows = new ArrayList<>();
  private final Map<Long, Long> ends = new ConcurrentHashMap<>();

  private WriteLog(
      String table, Consumer<SQLException> onFailure, Map<Integer, String> nodeOfPort) {
    this.nodeOfPort = nodeOfPort;
    this.table = table;
    this.onFailure = onFailure;
  }

  /** Drops and creates the table of the cluster tests. */
  public static WriteLog create(Target primary) {
    return create(primary, "trial", _ -> {});
  }

  /**
   * Drops and creates a table.
   *
   * @param onFailure is called by a writer's thread for each failed login or insert
   * @throws IllegalStateException if the server fails
   */
  public static WriteLog create(Target primary, String table, Consumer<SQLException> onFailure) {
    return create(primary, table, onFailure, Map.of());
  }

  /**
   * For a route on which a session can outlive its server, as through PgBouncer.
   *
   * @param nodeOfPort names the node that has written a row, by the port of its PostgreSQL
   */
  public static WriteLog create(
      Target primary,
      String table,
      Consumer<SQLException> onFailure,
      Map<Integer, String> nodeOfPort) {
    try (var link = primary.connect();
        var statement = link.connection().createStatement()) {
      statement.execute("DROP TABLE IF EXISTS " + table);
      statement.execute("CREATE TABLE %s (id bigint PRIMARY KEY)".formatted(table));
      return new WriteLog(table, onFailure, nodeOfPort);
    } catch (SQLException e) {
      throw new IllegalStateException(
          "could not create %s: %s".formatted(table, e.getMessage()), e);
    }
  }

  long newSession() {
    return sessions.incrementAndGet();
  }

  /** The number of the newest connection. */
  public long lastSession() {
    return sessions.get();
  }

  PreparedStatement prepareInsert(Target.Link link) throws SQLException {
    var insert =
        """
        INSERT INTO %s (id) VALUES (?)
        RETURNING pg_current_wal_insert_lsn() - '0/0'::pg_lsn,
          pg_walfile_name(pg_current_wal_insert_lsn()), inet_server_port()
        """
            .formatted(table);
    return link.connection().prepareStatement(insert);
  }

  /** Writes one row on the caller's thread. */
  public void write(Target.Link link, String writer) throws SQLException {
    try (var insert = prepareInsert(link)) {
      write(insert, writer, link.node(), newSession());
    }
  }

  /** Writes one row. After a failure it is unknown whether the row is stored. */
  void write(PreparedStatement insert, String writer, String node, long session)
      throws SQLException {
    var id = nextKey();
    var begun = System.nanoTime();
    insert.setLong(1, id);
    try (var answer = insert.executeQuery()) {
      if (!answer.next()) {
        throw new SQLException("no result for the insert of row " + id);
      }
      // The driver returns only after the statement has committed.
      var acknowledged = System.nanoTime();
      var lsn = answer.getLong(1);
      var timeline = Integer.parseInt(answer.getString(2).substring(0, 8), 16);
      var server = nodeOfPort.getOrDefault(answer.getInt(3), node);
      add(new AcknowledgedRow(writer, server, session, id, timeline, lsn, begun, acknowledged));
    }
  }

  /** The key for a row that a client other than {@link RowWriter} inserts. */
  public long nextKey() {
    return ids.incrementAndGet();
  }

  public synchronized void add(AcknowledgedRow row) {
    rows.add(row);
  }

  void failed(SQLException failure) {
    onFailure.accept(failure);
  }

  void ended(long session) {
    ends.put(session, System.nanoTime());
  }

  /** When its writer noticed that a connection had failed; empty if it has not. */
  public Optional<Long> endOf(long session) {
    return Optional.ofNullable(ends.get(session));
  }

  public synchronized Acknowledgements<AcknowledgedRow> acknowledgements() {
    return new Acknowledgements<>(rows);
  }

  /** The earliest matching row acknowledged after a moment. It is cheap enough for polling. */
  public synchronized Optional<AcknowledgedRow> firstSince(
      long moment, Predicate<AcknowledgedRow> wanted) {
    return rows.reversed().stream()
        .takeWhile(it -> it.acknowledged() >= moment - DISORDER_NANOS)
        .filter(it -> it.acknowledged() > moment && wanted.test(it))
        .min(Comparator.comparingLong(AcknowledgedRow::acknowledged));
  }

  /** The rows acknowledged so far that a node does not have. */
  public LostRows lostOn(Target node) {
    var acknowledged = acknowledgements().all();
    return new LostRows(acknowledged, storedOn(node));
  }

  /**
   * The keys in a node's table.
   *
   * @throws IllegalStateException if the server fails
   */
  public Set<Long> storedOn(Target node) {
    try (var link = node.connect();
        var statement = link.connection().createStatement();
        var answer = statement.executeQuery("SELECT id FROM " + table)) {
      var stored = new HashSet<Long>();
      while (answer.next()) {
        stored.add(answer.getLong(1));
      }
      return stored;
    } catch (SQLException e) {
      throw new IllegalStateException("could not read %s: %s".formatted(table, e.getMessage()), e);
    }
  }
}
