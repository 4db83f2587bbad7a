package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;

/**
 * Removes from a database of the copy the roles that the cluster has dropped since the target.
 *
 * @param heir a new role that gets their objects, and needs no quotes. If the superuser got them,
 *     views and functions would run with its privileges
 */
record FormerRoles(Connection connection, String heir) {
  private static final String REMOVAL =
      """
      SELECT format('REASSIGN OWNED BY %1$I TO %2$I; DROP OWNED BY %1$I CASCADE; ALTER ROLE %1$I IN DATABASE %3$I RESET ALL',
        rolname, CASE WHEN rolsuper THEN current_user::text ELSE ? END, current_database())
      FROM pg_roles WHERE oid >= 16384 AND rolname = ?
      """;

  private static final String OWNS =
      """
      SELECT 1 FROM pg_shdepend s, pg_database d
      WHERE refobjid = ?::regrole AND deptype = 'o' AND datname = current_database() AND CASE
        WHEN dbid = d.oid THEN ? OR starts_with((pg_identify_object(classid, objid, 0)).schema, ?)
        ELSE ? AND classid = d.tableoid AND objid = d.oid END
      LIMIT 1
      """;

  void removeAllBut(Set<String> live) throws SQLException {
    var sql = new Statements(connection);
    var former = sql.texts("SELECT rolname FROM pg_roles");
    Sql.execute(connection, "CREATE ROLE " + heir);
    for (var role : former) {
      if (!live.contains(role)) {
        sql.executeEach(REMOVAL, heir, role);
      }
    }
  }

  /**
   * Whether the heir owns anything that will be loaded.
   *
   * @param isWhole false if only the schemas are dumped whose names begin as the heir's
   */
  boolean needsHeir(boolean isWhole, boolean createsDatabase) throws SQLException {
    return Sql.value(connection, OWNS, heir, isWhole, heir, createsDatabase).isPresent();
  }
}
