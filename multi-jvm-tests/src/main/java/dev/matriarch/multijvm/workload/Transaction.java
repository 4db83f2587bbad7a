package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.sql.Connection;
import java.sql.SQLException;

/** An operation of several statements, at the isolation level serializable. */
record Transaction(Statements statements) implements Step {
  /** Everything before the commit. */
  interface Statements {
    Value run(Connection connection) throws SQLException;
  }

  @Override
  public Outcome take(Connection connection) {
    Value result;
    try {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      result = statements.run(connection);
    } catch (SQLException e) {
      end(connection);
      return Answers.notCommitted(e);
    }
    try {
      connection.commit();
      return new Outcome.Ok(result);
    } catch (SQLException e) {
      return Answers.broken(e);
    } finally {
      end(connection);
    }
  }

  /** Rolls back any open transaction, and returns to autocommit. */
  static void end(Connection connection) {
    try {
      if (!connection.isClosed()) {
        connection.rollback();
        connection.setAutoCommit(true);
      }
    } catch (SQLException broken) {
      abort(connection);
    }
  }

  private static void abort(Connection connection) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException gone) {
      // The connection is closed either way.
    }
  }
}
