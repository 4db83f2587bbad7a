package dev.matriarch.testkit;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** Where a client connects: a node, or a proxy that chooses one. */
public interface Target {
  Link connect() throws SQLException;

  /** An open connection, and the name of the node that it reached. */
  record Link(String node, Connection connection) implements AutoCloseable {
    /** Limits the wait for each response; zero means no limit. */
    public void setTimeout(Duration timeout) throws SQLException {
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(timeout.toMillis()));
    }

    /** Runs a query and returns the first column of its first row. */
    public String ask(String query) throws SQLException {
      try (var statement = connection.createStatement();
          var rows = statement.executeQuery(query)) {
        rows.next();
        return rows.getString(1);
      }
    }

    /** Drops the connection without waiting for the server. Any thread may call it. */
    public void abort() {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException alreadyClosed) {
        // The connection is closed either way.
      }
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }
}
