package dev.matriarch.multijvm.workload;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The transaction manager of all two-phase clients. It commits a leftover only if the prepare was
 * acknowledged and the commit was not. The loss of either acknowledgment then shows as a missing
 * row.
 */
final class Coordinator {
  private final String prefix;
  private final Set<Long> inUse = ConcurrentHashMap.newKeySet();
  private final Set<Long> toCommit = ConcurrentHashMap.newKeySet();

  Coordinator(Tables tables) {
    prefix = tables.schema() + ":";
  }

  /** The transaction's identifier, as an SQL literal. */
  String identifier(long key) {
    return "'%s%d'".formatted(prefix, key);
  }

  void begin(long key) {
    inUse.add(key);
  }

  void prepared(long key) {
    toCommit.add(key);
  }

  void committed(long key) {
    toCommit.remove(key);
  }

  void release(long key) {
    inUse.remove(key);
  }

  /** For clients that have stopped between the phases. */
  void releaseAll() {
    inUse.clear();
  }

  /** Ends the prepared transactions that no client is working on. */
  void resolve(Connection connection, Duration timeout) throws SQLException {
    var keys = new ArrayList<Long>();
    Tables.each(
        connection,
        "SELECT split_part(gid, ':', 2) FROM pg_prepared_xacts WHERE gid LIKE '%s%%'"
            .formatted(prefix),
        it -> keys.add(it.getLong(1)));
    for (var key : keys) {
      if (!inUse.contains(key)) {
        var end = toCommit.contains(key) ? "COMMIT" : "ROLLBACK";
        Step.execute(connection, timeout, end + " PREPARED " + identifier(key));
      }
    }
  }
}
