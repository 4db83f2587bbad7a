package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions that logged in under a name which now belongs to another role. PgBouncer pools
 * connections by name, so it would give the new role the sessions and privileges of the renamed or
 * dropped one. PostgreSQL does not keep a session's login name, so this class remembers it. For one
 * thread.
 */
final class ReusedRoleNames {
  private static final Logger LOG = LoggerFactory.getLogger(ReusedRoleNames.class);

  private static final String LOGINS =
      "SELECT DISTINCT usesysid, usename FROM pg_stat_activity WHERE backend_type = 'client"
          + " backend' AND usename IS NOT NULL";

  /**
   * A row for each session of a former login, which says whether it was ended. One that waits for a
   * standby is left for a later call, because its end would show its commit.
   */
  private static final String END_IF_REUSED =
      """
      SELECT CASE WHEN EXISTS (SELECT FROM pg_roles WHERE rolname = ? AND oid <> usesysid)
                   AND wait_event IS DISTINCT FROM 'SyncRep' THEN pg_terminate_backend(pid) END
        FROM pg_stat_activity
       WHERE backend_type = 'client backend' AND usesysid = ?::oid AND backend_start < ?::timestamptz\
      """;

  private record Login(String roleId, String name) {}

  private Set<Login> current = Set.of();

  /** With the server's time at which each was first missed. Later sessions used another name. */
  private final Map<Login, String> former = new HashMap<>();

  void endSessions(Connection connection) throws SQLException {
    var before = current;
    current =
        Set.copyOf(
            Sql.rows(connection, LOGINS, row -> new Login(row.getString(1), row.getString(2))));
    for (var login : before) {
      if (!current.contains(login)) {
        former.put(login, Sql.row(connection, "SELECT now()", row -> row.getString(1)));
      }
    }
    former.keySet().removeAll(current);
    for (var entry : Map.copyOf(former).entrySet()) {
      var login = entry.getKey();
      List<Boolean> ended =
          Sql.rows(
              connection,
              END_IF_REUSED,
              row -> row.getBoolean(1),
              login.name(),
              login.roleId(),
              entry.getValue());
      if (ended.isEmpty()) {
        former.remove(login);
      } else if (ended.contains(true)) {
        LOG.info(
            "ended {} sessions of the role with OID {}, because another role has taken its name",
            ended.size(),
            login.roleId());
      }
    }
  }
}
