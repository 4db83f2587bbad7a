package dev.matriarch.postgres.prewarm;

import dev.matriarch.postgres.connection.Sql;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The content of a primary's {@code shared_buffers}. The page cache does not show these blocks, the
 * hottest of all, because PostgreSQL never reads them again.
 *
 * <p>It calls the library of {@code pg_buffercache} through a temporary function, in a transaction
 * that is rolled back. No other session ever sees an object.
 */
final class SharedBuffers {
  private static final Logger LOG = LoggerFactory.getLogger(SharedBuffers.class);
  private static final String UNDEFINED_FILE = "58P01";
  private static final int FILES_PER_FETCH = 32;

  /** The function writes a little WAL, which an idle server should not. */
  private static final int NEW_BUFFERS_MIN = 256;

  // The replication role disables event triggers. DDL would wait for standbys after a restart.
  private static final String DECLARE =
      """
      SET LOCAL session_replication_role = replica;
      SET LOCAL synchronous_commit = local;
      SET LOCAL work_mem = '64MB';
      CREATE FUNCTION pg_temp.matriarch_buffers(OUT id int, OUT relation oid, OUT space oid,
          OUT db oid, OUT fork int2, OUT block int8, OUT dirty bool, OUT uses int2, OUT pins int)
        RETURNS SETOF record LANGUAGE c AS '$libdir/pg_buffercache', 'pg_buffercache_pages'
      """;

  // Called in FROM, the function's rows would be written to a temporary file.
  private static final String QUERY =
      """
      SELECT concat(
          CASE space WHEN 1664 THEN 'global' WHEN 1663 THEN 'base/' || db
            ELSE concat('pg_tblspc/', space, '/PG_', current_setting('server_version_num')::int / 10000,
              '_', (SELECT catalog_version_no FROM pg_control_system()), '/', db) END,
          '/', relation, (ARRAY['_fsm', '_vm'])[fork], '.' || nullif(segment, 0)),
        string_agg(int4send(block), '')
      FROM (SELECT (b).space, (b).db, (b).relation, (b).fork,
          (b).block / size AS segment, ((b).block % size)::int AS block
        FROM (SELECT pg_temp.matriarch_buffers() AS b, blocks_per_segment AS size
          FROM pg_control_init()) buffers
        WHERE (b).fork <= 2) blocks
      GROUP BY space, db, relation, fork, segment
      """;

  private record Usage(String serverStart, long allocations, boolean isStandby) {}

  private Usage last = new Usage("", 0, false);
  private boolean hasLibrary = true;

  /** Four bytes for each block. Bitmaps would grow with the database, and not with the buffers. */
  private final SortedMap<String, byte[]> blocksByPath = new TreeMap<>();

  /** Leaves the connection unfit for other use. */
  void refresh(Connection connection) throws SQLException {
    var usage =
        Sql.row(
            connection,
            "SELECT pg_postmaster_start_time(), buffers_alloc, pg_is_in_recovery() FROM"
                + " pg_stat_bgwriter",
            row -> new Usage(row.getString(1), row.getLong(2), row.getBoolean(3)));
    if (usage.serverStart().equals(last.serverStart())
        && (!hasLibrary || Math.abs(usage.allocations() - last.allocations()) < NEW_BUFFERS_MIN)) {
      return;
    }
    blocksByPath.clear();
    if (!usage.isStandby()) {
      hasLibrary = query(connection);
      last = usage;
    }
  }

  private boolean query(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    try (var statement = connection.createStatement()) {
      statement.execute(DECLARE);
      statement.setFetchSize(FILES_PER_FETCH);
      try (var row = statement.executeQuery(QUERY)) {
        while (row.next()) {
          blocksByPath.put(row.getString(1), row.getBytes(2));
        }
      }
      connection.rollback();
      return true;
    } catch (SQLException e) {
      if (!UNDEFINED_FILE.equals(e.getSQLState())) {
        throw e;
      }
      LOG.warn(
          "could not list shared_buffers, so standbys prewarm only what is in the leader's page"
              + " cache. Install PostgreSQL's contrib package for pg_buffercache, and run"
              + " `matriarch restart-agent`.");
      return false;
    }
  }

  Set<String> paths() {
    return blocksByPath.keySet();
  }

  BitSet blocksOf(String path) {
    var blocks = new BitSet();
    var numbers = ByteBuffer.wrap(blocksByPath.getOrDefault(path, new byte[0]));
    while (numbers.hasRemaining()) {
      blocks.set(numbers.getInt());
    }
    return blocks;
  }
}
