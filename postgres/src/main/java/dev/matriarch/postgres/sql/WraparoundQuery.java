package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.postgres.Wraparound;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Reads how close a primary is to wraparound. The queries need no transaction ID. */
public final class WraparoundQuery {
  /**
   * The limits are those of PostgreSQL's varsup.c and multixact.c, which ignore a database whose
   * DROP was interrupted. No function reports the multixact members, so their files are counted:
   * each has 32 pages, with four members in 20 bytes. PostgreSQL 19 has no limit for them.
   */
  private static final String COUNTERS =
      """
      WITH s AS (SELECT current_setting('server_version_num')::int / 10000 AS version,
                        current_setting('block_size')::int / 20 * 4 * 32 AS per_file),
           d AS (SELECT quote_ident(datname) AS name, age(datfrozenxid) AS xids,
                        mxid_age(datminmxid) AS multixacts
                   FROM pg_database WHERE datconnlimit <> -2),
           x AS (SELECT * FROM d ORDER BY xids DESC, name LIMIT 1),
           m AS (SELECT * FROM d ORDER BY multixacts DESC, name LIMIT 1)
      SELECT 'TRANSACTION_IDS', name, xids, current_setting('autovacuum_freeze_max_age')::bigint,
             2147483647 - CASE WHEN version < 14 THEN 1000000 ELSE 3000000 END
        FROM s, x
      UNION ALL
      SELECT 'MULTIXACT_IDS', name, multixacts,
             current_setting('autovacuum_multixact_freeze_max_age')::bigint,
             2147483647 - CASE WHEN version < 14 THEN 100 ELSE 3000000 END
        FROM s, m
      UNION ALL
      SELECT 'MULTIXACT_MEMBERS', name, (SELECT count(*) FROM pg_ls_dir('pg_multixact/members')),
             2147483648 / per_file, 4294967296 / per_file
        FROM s, m WHERE version < 19\
      """;

  /** A running vacuum has a snapshot, which other vacuums ignore. */
  private static final String HOLDERS =
      """
      SELECT kind, name, quote_ident(database), age, coalesce(extract(epoch FROM now() - began), 0)::bigint
        FROM (SELECT 'PREPARED', quote_literal(gid), database, age(transaction), prepared
                FROM pg_prepared_xacts
              UNION ALL
              SELECT upper(slot_type) || '_SLOT', quote_literal(slot_name), database,
                     greatest(age(xmin), age(catalog_xmin)), NULL
                FROM pg_replication_slots
              UNION ALL
              SELECT 'FEEDBACK', quote_literal(application_name), NULL, age(backend_xmin), NULL
                FROM pg_stat_replication
              UNION ALL
              SELECT CASE WHEN age(backend_xid) >= coalesce(age(backend_xmin), 0)
                       THEN 'WRITING' ELSE 'READING' END,
                     pid::text, datname, greatest(age(backend_xid), age(backend_xmin)), xact_start
                FROM pg_stat_activity
               WHERE datname IS NOT NULL AND pid <> pg_backend_pid()
                 AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
             ) h (kind, name, database, age, began)
       WHERE age IS NOT NULL ORDER BY began, name\
      """;

  private WraparoundQuery() {}

  public static List<Wraparound> counters(Connection connection) throws SQLException {
    return Sql.rows(
        connection,
        COUNTERS,
        row ->
            new Wraparound(
                Wraparound.Counter.valueOf(row.getString(1)),
                PlainText.line(row.getString(2)),
                row.getLong(3),
                row.getLong(4),
                row.getLong(5)));
  }

  public static List<Wraparound.Holder> holders(Connection connection) throws SQLException {
    return Sql.rows(
        connection,
        HOLDERS,
        row ->
            new Wraparound.Holder(
                Wraparound.Kind.valueOf(row.getString(1)),
                PlainText.line(row.getString(2)),
                Sql.text(row, 3).map(PlainText::line),
                row.getLong(4),
                Duration.ofSeconds(row.getLong(5))));
  }
}
