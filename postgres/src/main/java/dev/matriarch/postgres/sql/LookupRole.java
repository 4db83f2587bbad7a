package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.connection.Sql.execute;
import static dev.matriarch.postgres.sql.Roles.ask;
import static dev.matriarch.postgres.sql.Roles.quote;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.pooler.CatalogAccess;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The role as which PgBouncer calls the {@link LookupFunction}. Connections are the superuser's, to
 * the primary.
 */
public final class LookupRole {
  /**
   * Held from reading the passwords until they are set, so that an older one never follows a newer
   * one.
   */
  private static final Object PASSWORDS = new Object();

  /** These commands lock the database, and then wait 5 s for its sessions to end. */
  private static final String END_BLOCKERS =
      """
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE usename IN (?, ?) AND state = 'idle'
        AND EXISTS (SELECT FROM pg_stat_activity WHERE state = 'active' AND query ~* '(create|drop|alter)\\s+database')
        AND datid = ANY (ARRAY(SELECT objid FROM pg_locks
          WHERE classid = 'pg_database'::regclass AND mode IN ('ShareLock', 'AccessExclusiveLock')))
      """;

  private LookupRole() {}

  /** Creates the role, and corrects its password and rights. */
  public static Outcome ensure(
      Connection connection, AgentSettings settings, CatalogAccess access) {
    return change(
        connection,
        settings,
        logins -> {
          // Only the rotation knows when all PgBouncers have left the role.
          setPasswords(connection, logins, !logins.usesSpare());
          if (access != CatalogAccess.KEEP) {
            setCatalogAccess(connection, logins.role(), access == CatalogAccess.GRANT);
          }
        });
  }

  /**
   * Sets the passwords of a rotation's phase, unless the cluster has never had a PgBouncer.
   *
   * @param isConfirmed whether all PgBouncers have reached that phase
   */
  public static Outcome rotate(Connection connection, AgentSettings settings, boolean isConfirmed) {
    return change(
        connection,
        settings,
        logins -> {
          if (exists(connection, logins.role())) {
            setPasswords(connection, logins, isConfirmed || !logins.usesSpare());
          }
          if (isConfirmed) {
            // No member uses this role now. A session of a removed host could go on reading
            // passwords.
            connection.commit();
            execute(
                connection,
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ?",
                logins.unused());
          }
        });
  }

  public static boolean exists(Connection connection, String role) throws SQLException {
    return Roles.exists(connection, new Credentials(role, Optional.empty()));
  }

  /**
   * Grants {@code CONNECT} where it is missing, because the lookup runs in the client's database.
   */
  public static Outcome admit(Connection connection, String role) throws SQLException {
    var closed =
        Sql.rows(
            connection,
            "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND NOT"
                + " has_database_privilege(?, oid, 'connect')",
            row -> row.getString(1),
            role);
    return closed.isEmpty()
        ? new Outcome.Done("unchanged")
        : Roles.inTransaction(
            connection,
            "grant CONNECT to " + role,
            () -> {
              for (var database : closed) {
                execute(
                    connection,
                    "GRANT CONNECT ON DATABASE %s TO %s".formatted(quote(database), quote(role)));
              }
            });
  }

  /**
   * Ends the idle sessions that keep a database from being copied, renamed or dropped. Even a
   * failed login leaves one.
   */
  public static void endBlockingSessions(Connection connection, String role) throws SQLException {
    execute(connection, END_BLOCKERS, role, LookupLogins.spareOf(role));
  }

  private interface Change {
    void run(LookupLogins logins) throws SQLException;
  }

  private static Outcome change(Connection connection, AgentSettings settings, Change change) {
    synchronized (PASSWORDS) {
      try {
        return RotatedSettings.lookup(settings)
            .map(it ->
                Roles.inTransaction(
                    connection,
                    "set up PgBouncer's lookup role " + it.role(),
                    () -> change.run(it)))
            .orElse(new Outcome.Done("no lookup role"));
      } catch (IOException e) {
        return new Outcome.Failed(String.valueOf(e.getMessage()));
      }
    }
  }

  private static void setPasswords(Connection connection, LookupLogins logins, boolean ofBoth)
      throws SQLException {
    Roles.ensureRole(
        connection,
        new Credentials(logins.role(), Optional.of(logins.password()).filter(_ -> ofBoth)),
        "LOGIN",
        "rolcanlogin");
    exempt(connection, logins.role());
    if (!isMember(connection, logins.spare(), logins.role())) {
      if (logins.rotation().isEmpty()) {
        return;
      }
      // This fails rather than take over a role of the operator's.
      execute(
          connection,
          "CREATE ROLE %s IN ROLE %s".formatted(quote(logins.spare()), quote(logins.role())));
    }
    Roles.ensureRole(
        connection,
        new Credentials(logins.spare(), Optional.of(logins.sparePassword())),
        "LOGIN",
        "rolcanlogin");
    exempt(connection, logins.spare());
  }

  /** PgBouncer sends no options, and a failed lookup would refuse the clients' logins. */
  private static void exempt(Connection connection, String role) throws SQLException {
    var server = new ServerTraits(connection.getMetaData().getDatabaseMajorVersion());
    var current =
        Sql.rows(
            connection,
            "SELECT unnest(rolconfig) FROM pg_roles WHERE rolname = ?",
            row -> row.getString(1),
            role);
    for (var setting : SessionSettings.uninterrupted(server).entrySet()) {
      var assignment = setting.getKey() + "=" + setting.getValue();
      if (!current.contains(assignment)) {
        execute(connection, "ALTER ROLE %s SET %s".formatted(quote(role), assignment));
      }
    }
  }

  /** PostgreSQL 13 lacks {@code pg_read_all_data}. */
  private static void setCatalogAccess(Connection connection, String role, boolean isWanted)
      throws SQLException {
    var hasGroup = exists(connection, "pg_read_all_data");
    var needsSuperuser = isWanted && !hasGroup;
    Roles.ensureRole(
        connection,
        new Credentials(role, Optional.empty()),
        needsSuperuser ? "SUPERUSER" : "NOSUPERUSER",
        "rolsuper = " + needsSuperuser);
    if (hasGroup && isMember(connection, role, "pg_read_all_data") != isWanted) {
      execute(
          connection,
          (isWanted ? "GRANT pg_read_all_data TO " : "REVOKE pg_read_all_data FROM ")
              + quote(role));
    }
  }

  private static boolean isMember(Connection connection, String role, String group)
      throws SQLException {
    return ask(
        connection,
        "SELECT EXISTS (SELECT FROM pg_auth_members WHERE pg_get_userbyid(member) = ? AND"
            + " pg_get_userbyid(roleid) = ?)",
        role,
        group);
  }
}
