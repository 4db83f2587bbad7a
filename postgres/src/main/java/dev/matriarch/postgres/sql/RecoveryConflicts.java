package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Terminates the sessions that block WAL replay during one fence or promotion. */
public final class RecoveryConflicts {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryConflicts.class);

  /**
   * PostgreSQL names the sessions that block replay only for locks, and only in pg_locks. For other
   * conflicts all that could be the cause are terminated; a cancel would not end an idle
   * transaction.
   */
  private static final String END_CONFLICTS =
      """
      SELECT a.pid, s.wait_event, pg_terminate_backend(a.pid)
        FROM pg_stat_get_activity(NULL) s, pg_stat_get_activity(NULL) a
       WHERE s.backend_type = 'startup' AND a.backend_type = 'client backend'
         AND a.pid <> pg_backend_pid()
         AND CASE WHEN s.wait_event_type = 'Lock'
                    THEN a.pid IN (
                      SELECT h.pid FROM pg_locks w JOIN pg_locks h USING (database, relation)
                       WHERE w.mode = 'AccessExclusiveLock' AND NOT w.granted AND h.granted)
                  WHEN s.wait_event = 'RecoveryConflictSnapshot' THEN a.backend_xmin IS NOT NULL
                  WHEN s.wait_event IN ('RecoveryConflictTablespace', 'BufferPin', 'BufferCleanup')
                    THEN a.xact_start IS NOT NULL END\
      """;

  private final Set<String> terminated = new HashSet<>();

  /** The cluster accepts no writes while replay waits for {@code max_standby_streaming_delay}. */
  public void end(Connection connection) {
    try {
      for (var row : Sql.rows(connection, END_CONFLICTS, Sql::columns)) {
        if (terminated.add(row.get(0))) {
          LOG.info(
              "terminated process {}: a recovery conflict ({}) was delaying the promotion",
              row.get(0),
              row.get(1));
        }
      }
    } catch (SQLException e) {
      LOG.debug("could not terminate the sessions that block WAL replay", e);
    }
  }

  /** Checks the privileges for the query. */
  public static void rehearse(Connection connection) throws SQLException {
    Sql.execute(connection, "EXPLAIN " + END_CONFLICTS);
  }
}
