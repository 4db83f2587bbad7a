package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * A real PostgreSQL server in a test. The implementations differ in what starts it: {@code pg_ctl}
 * for {@link PgFixture.Node}, a guardian for {@link TestInstance}, and an agent's operations for
 * {@link TestHost}.
 */
public interface TestServer {
  /** Opens a connection as the superuser. */
  Connection connect() throws SQLException;

  default void execute(String sql) throws SQLException {
    try (var connection = connect();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  default String query(String sql) throws SQLException {
    try (var connection = connect();
        var statement = connection.createStatement();
        var row = statement.executeQuery(sql)) {
      assertThat(row.next()).isTrue();
      return row.getString(1);
    }
  }

  default boolean answers(String sql, String expected) {
    try {
      return query(sql).equals(expected);
    } catch (SQLException e) {
      return false;
    }
  }
}
