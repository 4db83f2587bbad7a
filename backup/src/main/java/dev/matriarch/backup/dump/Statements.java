package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Lets the server write the statements that contain users' names, because it quotes them. */
record Statements(Connection connection) {
  /** The first column of each row. */
  List<String> texts(String query, Object... arguments) throws SQLException {
    return Sql.rows(connection, query, row -> row.getString(1), arguments);
  }

  /** Executes each statement that the query returns, like psql's {@code \gexec}. */
  void executeEach(String query, Object... arguments) throws SQLException {
    for (var statement : texts(query, arguments)) {
      Sql.execute(connection, statement);
    }
  }

  /** An argument for {@code ?::oid[]}. */
  static String array(Collection<String> oids) {
    return oids.stream().collect(Collectors.joining(",", "{", "}"));
  }
}
