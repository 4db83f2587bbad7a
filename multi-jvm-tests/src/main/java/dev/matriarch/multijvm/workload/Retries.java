package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicLong;
import org.postgresql.core.BaseConnection;

/** Repeats an idempotent insert until it succeeds, which it also does if it finds the row. */
final class Retries implements Work {
  private static final String INSERT =
      """
      WITH inserted AS (INSERT INTO chaos_rows (id) VALUES (?) ON CONFLICT DO NOTHING RETURNING id)
      SELECT %s, EXISTS (TABLE inserted)\
      """
          .formatted(Stored.COLUMNS);

  private final AtomicLong keys;
  private long key;

  Retries(AtomicLong keys) {
    this.keys = keys;
    key = keys.incrementAndGet();
  }

  @Override
  public Request next() {
    return new Request(new Kind.Insert(key), this::insert);
  }

  @Override
  public void done(Operation operation) {
    if (operation.outcome() instanceof Outcome.Ok) {
      key = keys.incrementAndGet();
    }
  }

  /** As some drivers do after a timeout, it closes the connection and cancels the statement. */
  private Outcome insert(Connection connection) throws SQLException {
    var session = connection.unwrap(BaseConnection.class).getQueryExecutor();
    try {
      return Step.of(INSERT, Retries::read, key).take(connection);
    } catch (SQLException e) {
      if (connection.isClosed()) {
        session.sendQueryCancel();
      }
      throw e;
    }
  }

  private static Value read(ResultSet row) throws SQLException {
    return row.getBoolean(3) ? Stored.of(row) : new Value.Found(row.getInt(1));
  }
}
