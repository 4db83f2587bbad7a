package dev.matriarch.backup.restore;

import dev.matriarch.backup.dump.ConnectionUri;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.model.ShellWords;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The shell commands with which root opens the first few databases of a restored copy. */
final class PsqlCommands {
  private static final Logger LOG = LoggerFactory.getLogger(PsqlCommands.class);

  private static final String USERS_DATABASES =
      """
      SELECT datname FROM pg_database
      WHERE datallowconn AND datconnlimit <> -2 AND NOT datistemplate AND datname <> 'postgres' ORDER BY 1 LIMIT 5
      """;

  private PsqlCommands() {}

  static List<String> of(PostgresHost host, Path directory) {
    var user = OsUser.of(directory).name();
    var psql = host.resources().tools().found().map(it -> it.binaries().program("psql"));
    return databases(host, directory).stream()
        .map(it ->
            List.of(
                psql.orElse("psql"),
                "-h",
                directory.toString(),
                "-p",
                Integer.toString(PrivateServer.PORT),
                "-U",
                host.settings().superuser().username(),
                "-d",
                ConnectionUri.ofDatabase(it)))
        .map(it -> ShellWords.asUser(user, it))
        .toList();
  }

  private static List<String> databases(PostgresHost host, Path directory) {
    try (var connection = host.local().openBySocket(directory, PgConnection.STATEMENT_TIMEOUT)) {
      var names = Sql.rows(connection, USERS_DATABASES, row -> row.getString(1));
      if (!names.isEmpty()) {
        return names;
      }
    } catch (SQLException e) {
      LOG.debug("could not list the restored databases: {}", e.getMessage());
    }
    return List.of(PgConnection.MAINTENANCE_DATABASE);
  }
}
