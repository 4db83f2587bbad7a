package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.NodeId;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;

/** Finds the WAL senders that serve members. */
public final class MemberSenders {
  private static final String QUERY =
      """
      SELECT pid FROM pg_stat_replication
       WHERE regexp_replace(application_name, '_[0-9a-f]{16}$', '') = ?
         AND state IN ('catchup', 'streaming')\
      """;

  private MemberSenders() {}

  /** Their PIDs. Opens no connection if there are no members. */
  public static Set<Integer> of(Set<NodeId> members, PgConnection server) throws SQLException {
    if (members.isEmpty()) {
      return Set.of();
    }
    var pids = new HashSet<Integer>();
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      for (var member : members) {
        pids.addAll(Sql.rows(connection, QUERY, row -> row.getInt(1), member.value()));
      }
    }
    return Set.copyOf(pids);
  }
}
