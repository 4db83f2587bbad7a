package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;

/** The SQL of one operation. */
interface Step {
  /**
   * Executes the operation.
   *
   * @throws SQLException if an autocommit statement fails
   */
  Outcome take(Connection connection) throws SQLException;

  /** Converts the current row to a value. */
  interface Reading {
    Value of(ResultSet row) throws SQLException;
  }

  /** An autocommit statement that returns one row. */
  static Step of(String sql, Reading reading, Object... parameters) {
    return canceling(Duration.ZERO, sql, reading, parameters);
  }

  /** As {@link #of}, but the driver cancels it after a timeout in whole seconds, unless zero. */
  static Step canceling(Duration timeout, String sql, Reading reading, Object... parameters) {
    return connection -> {
      try (var statement = connection.prepareStatement(sql)) {
        statement.setQueryTimeout(Math.toIntExact(timeout.toSeconds()));
        for (var number = 1; number <= parameters.length; number++) {
          statement.setObject(number, parameters[number - 1]);
        }
        try (var rows = statement.executeQuery()) {
          if (!rows.next()) {
            throw new SQLException("no row answers to " + sql);
          }
          return new Outcome.Ok(reading.of(rows));
        }
      }
    };
  }

  /** Executes a statement without a result, with a timeout as in {@link #canceling}. */
  static void execute(Connection connection, Duration timeout, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.setQueryTimeout(Math.toIntExact(timeout.toSeconds()));
      statement.execute(sql);
    }
  }
}
