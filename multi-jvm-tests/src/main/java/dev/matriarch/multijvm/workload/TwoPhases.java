package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Inserts rows with two-phase commit and a query timeout. Each phase is an operation, and the
 * success of either acknowledges the row.
 */
final class TwoPhases implements Work {
  private final AtomicLong keys;
  private final Duration timeout;
  private final Coordinator coordinator;
  private Optional<Request> secondPhase = Optional.empty();

  TwoPhases(AtomicLong keys, Duration timeout, Coordinator coordinator) {
    this.keys = keys;
    this.timeout = timeout;
    this.coordinator = coordinator;
  }

  @Override
  public Request next() {
    var request = secondPhase.orElseGet(this::firstPhase);
    secondPhase = Optional.empty();
    return request;
  }

  private Request firstPhase() {
    var key = keys.incrementAndGet();
    return new Request(new Kind.Insert(key), it -> prepare(it, key));
  }

  private Outcome prepare(Connection connection, long key) {
    coordinator.begin(key);
    try {
      coordinator.resolve(connection, timeout);
      connection.setAutoCommit(false);
      var stored = Step.of(Rows.INSERT, Stored::of, key).take(connection);
      Step.execute(connection, timeout, "PREPARE TRANSACTION " + coordinator.identifier(key));
      coordinator.prepared(key);
      secondPhase = Optional.of(new Request(new Kind.Insert(key), it -> commit(it, key, stored)));
      return stored;
    } catch (SQLException e) {
      // Even if the server has prepared it, the coordinator rolls it back.
      coordinator.release(key);
      return Answers.notCommitted(e);
    } finally {
      Transaction.end(connection);
    }
  }

  private Outcome commit(Connection connection, long key, Outcome stored) throws SQLException {
    try {
      Step.execute(connection, timeout, "COMMIT PREPARED " + coordinator.identifier(key));
      coordinator.committed(key);
      return stored;
    } finally {
      coordinator.release(key);
    }
  }
}
