package dev.matriarch.backup.restore;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A restore sets a subscriber's data back, but not its slot on the publisher. */
final class Subscriptions {
  private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);

  private Subscriptions() {}

  /** Those of the restored data, which is in {@code directory} until it replaces the member's. */
  static List<String> of(PostgresHost host, Path directory) {
    var timeout = PgConnection.STATEMENT_TIMEOUT;
    try (var connection =
        Files.exists(directory)
            ? host.local().openBySocket(directory, timeout)
            : host.local().open(PgConnection.SHORT_JOB, timeout)) {
      return Sql.rows(
          connection, "SELECT subname FROM pg_subscription ORDER BY 1", row -> row.getString(1));
    } catch (SQLException e) {
      LOG.debug("could not list the restored subscriptions: {}", e.getMessage());
      return List.of();
    }
  }
}
