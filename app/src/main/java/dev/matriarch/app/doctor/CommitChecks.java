package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.CONFIGURATION;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.sync.SyncMode;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** The roles and databases whose commits synchronous mode does not protect. */
final class CommitChecks {
  /** The catalog is the same on all members, so only the primary reports. */
  private static final String LOWERED =
      """
      SELECT quote_ident(rolname), quote_ident(datname), option_value
        FROM pg_db_role_setting CROSS JOIN pg_options_to_table(setconfig)
             LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase
       WHERE lower(option_name) = 'synchronous_commit' AND NOT pg_is_in_recovery()
         AND lower(option_value) NOT IN ('on', 'true', 'yes', '1', 'remote_apply')
       ORDER BY rolname, datname\
      """;

  private CommitChecks() {}

  static List<Finding> of(PostgresSettings settings, SyncMode mode) {
    if (mode == SyncMode.OFF || RunningPostmaster.find(settings.dataDir()).isEmpty()) {
      return List.of();
    }
    try (var connection =
        PgConnection.local(settings).open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.rows(connection, LOWERED, CommitChecks::lowered);
    } catch (SQLException e) {
      return List.of(
          CONFIGURATION.unknown(
              "could not read synchronous_commit of roles and databases: " + e.getMessage(),
              "Make sure that the superuser can log in to the local server."));
    }
  }

  private static Finding lowered(ResultSet row) throws SQLException {
    var role = Sql.text(row, 1);
    var database = Sql.text(row, 2);
    return CONFIGURATION.note(
        "synchronous_commit is %s for %s%s, so a failover can lose those commits"
            .formatted(
                row.getString(3),
                role.map("role "::concat).orElse("all roles"),
                database.map(" in database "::concat).orElse("")),
        "Unless that is intended, run: ALTER ROLE %s%s RESET synchronous_commit"
            .formatted(role.orElse("ALL"), database.map(" IN DATABASE "::concat).orElse("")));
  }
}
