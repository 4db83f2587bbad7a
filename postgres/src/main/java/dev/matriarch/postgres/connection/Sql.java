package dev.matriarch.postgres.connection;

import dev.matriarch.protocol.model.Lsn;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs one statement on a connection, and closes the statement. */
public final class Sql {
  /** Reads the current row. */
  public interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private Sql() {}

  /** Ignores the result. */
  public static void execute(Connection connection, String sql, Object... arguments)
      throws SQLException {
    run(connection, sql, arguments).close();
  }

  public static <T> List<T> rows(
      Connection connection, String sql, RowReader<T> reader, Object... arguments)
      throws SQLException {
    try (var statement = run(connection, sql, arguments);
        var row = statement.getResultSet()) {
      var rows = new ArrayList<T>();
      while (row.next()) {
        rows.add(reader.read(row));
      }
      return List.copyOf(rows);
    }
  }

  /** For a query that always returns a row. */
  public static <T> T row(
      Connection connection, String sql, RowReader<T> reader, Object... arguments)
      throws SQLException {
    return rows(connection, sql, reader, arguments).stream()
        .findFirst()
        .orElseThrow(() -> new SQLException("the query returned no row: " + sql));
  }

  /** The first column of the first row; empty if that is NULL, or if there is no row. */
  public static Optional<String> value(Connection connection, String sql, Object... arguments)
      throws SQLException {
    return rows(connection, sql, row -> text(row, 1), arguments).stream()
        .findFirst()
        .flatMap(it -> it);
  }

  /** All columns of a row, with an empty string for NULL. */
  public static List<String> columns(ResultSet row) throws SQLException {
    var columns = new ArrayList<String>();
    for (var column = 1; column <= row.getMetaData().getColumnCount(); column++) {
      columns.add(text(row, column).orElse(""));
    }
    return columns;
  }

  public static Optional<String> text(ResultSet row, int column) throws SQLException {
    return Optional.ofNullable(row.getString(column));
  }

  /** A string constant that does not depend on {@code standard_conforming_strings}. */
  public static String literal(String text) {
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  public static Optional<Lsn> lsn(ResultSet row, int column) throws SQLException {
    return text(row, column).map(Lsn::parse);
  }

  /** Closes a connection that is being discarded. */
  public static void discard(@Nullable Connection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException _) {
      // It is unusable either way.
    }
  }

  /** A statement without arguments is not prepared, so a question mark in it is no placeholder. */
  private static Statement run(Connection connection, String sql, Object... arguments)
      throws SQLException {
    var statement =
        arguments.length == 0 ? connection.createStatement() : connection.prepareStatement(sql);
    try {
      if (statement instanceof PreparedStatement prepared) {
        for (var i = 0; i < arguments.length; i++) {
          prepared.setObject(i + 1, arguments[i]);
        }
        prepared.execute();
      } else {
        statement.execute(sql);
      }
      return statement;
    } catch (SQLException e) {
      statement.close();
      throw e;
    }
  }
}
