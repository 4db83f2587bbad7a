package dev.matriarch.actors.wal;

import static dev.matriarch.actors.wal.SegmentFiles.PAGE;
import static dev.matriarch.actors.wal.SegmentFiles.next;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Writes WAL with a chosen layout on a primary, and remembers where each commit ends. */
final class Workload implements AutoCloseable {
  /** The headers of a logical message with a long payload and an empty prefix. */
  private static final int MESSAGE_OVERHEAD = 54;

  private static final int MESSAGE_MIN = 320;

  private final PlainServer server;
  private final Optional<PlainServer> image;
  private final Random random;
  private final List<Position> commits = new ArrayList<>();
  private final List<Connection> unfinished = new ArrayList<>();
  private Connection session;
  private int timeline = 1;

  /**
   * Connects to the running {@code server}.
   *
   * @param image receives the data files after each checkpoint and promotion
   */
  Workload(PlainServer server, Optional<PlainServer> image, Random random) throws Exception {
    this.server = server;
    this.image = image;
    this.random = random;
    session = server.host().connect();
    keepImage();
  }

  int timeline() {
    return timeline;
  }

  Position at(long lsn) {
    return new Position(timeline, new Lsn(lsn));
  }

  long between(long from, long until) {
    return random.nextLong(from, until);
  }

  /** The ends of the commits, each of one row. */
  List<Position> committed() {
    return List.copyOf(commits);
  }

  /** Commits rows over several pages, and returns the end of the last commit. */
  long commits() throws SQLException {
    for (var left = between(3, 8); left > 0; left--) {
      message(between(PAGE, 2 * PAGE));
      commit("INSERT INTO t VALUES (1)");
    }
    return commits.getLast().lsn().bytes();
  }

  /** Runs a statement that commits one row, and returns the end of its commit record. */
  long commit(String sql) throws SQLException {
    execute(sql);
    var end = lsn("pg_current_wal_flush_lsn()");
    commits.add(at(end));
    return end;
  }

  /** Writes one record of this length, and returns its end. */
  long message(long length) throws SQLException {
    return lsn(
        "pg_logical_emit_message(false, '', repeat('x', %d))".formatted(length - MESSAGE_OVERHEAD));
  }

  /** Writes records until one ends {@code room} bytes before the end of a page or segment. */
  long fill(int unit, int room) throws SQLException {
    while (true) {
      var from = lsn("pg_current_wal_insert_lsn()");
      var target = next(unit, from + room + MESSAGE_MIN - 1) - room;
      var pageHeaders = (target - 1) / PAGE - from / PAGE;
      if (message(target - from - 24 * pageHeaders) == target) {
        return target;
      }
    }
  }

  /** Leaves a transaction open, with this many subtransactions that have written. */
  void begin(int subtransactions) throws SQLException {
    var other = server.host().connect();
    unfinished.add(other);
    var insert = "INSERT INTO t VALUES (0);";
    Sql.execute(other, "BEGIN;" + insert + ("SAVEPOINT s;" + insert).repeat(subtransactions));
  }

  void checkpoint() throws Exception {
    execute("CHECKPOINT");
    keepImage();
  }

  /** Begins the next timeline at the end of the WAL, and returns the fork. */
  Position promote(PgStop.Mode stop) throws Exception {
    close();
    server.stop(stop);
    timeline = server.promote("latest");
    session = server.host().connect();
    keepImage();
    return server.wal().forks(timeline).getLast();
  }

  /** Restarts the primary as after a crash that has lost the WAL from {@code lsn} on. */
  void crashAt(long lsn) throws Exception {
    execute("SELECT pg_logical_emit_message(true, '', 'flush')");
    close();
    server.stop(PgStop.Mode.IMMEDIATE);
    server.wal().cut(at(lsn));
    server.start();
    session = server.host().connect();
  }

  void execute(String sql) throws SQLException {
    Sql.execute(session, sql);
  }

  long lsn(String expression) throws SQLException {
    return Sql.row(session, "SELECT " + expression, row -> Lsn.parse(row.getString(1))).bytes();
  }

  private void keepImage() throws Exception {
    if (image.isPresent()) {
      server.copyTo(image.get());
    }
  }

  @Override
  public void close() throws SQLException {
    for (var other : unfinished) {
      Sql.execute(other, "ROLLBACK");
      other.close();
    }
    unfinished.clear();
    session.close();
  }
}
