package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.WalGap;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a standby that needs WAL which the leader has removed. PostgreSQL would retry forever.
 *
 * @param leader a connection whose role may list files, as the rewind role may (PostgreSQL
 *     documentation, pg_rewind, "Notes")
 */
public record RemovedWal(PgConnection standby, PgConnection leader) {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedWal.class);

  /**
   * The end of a standby's WAL, once all of it is replayed. The wait events are those of a startup
   * process that waits for more WAL (PostgreSQL documentation, "Wait Events"). They are checked
   * before the position is read, so that the position is final.
   */
  private static final String END =
      """
      SELECT pg_last_wal_replay_lsn()::text
      WHERE current_setting('primary_conninfo') <> ''
        AND EXISTS (
          SELECT FROM pg_stat_activity
          WHERE backend_type = 'startup'
            AND wait_event IN
              ('RecoveryRetrieveRetryInterval', 'RecoveryWalAll', 'RecoveryWalStream', 'RestoreCommand'))
      """;

  private static final String POSITION =
      """
      SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END,
        pg_size_bytes(current_setting('wal_segment_size'))
      """;

  private static final String SEGMENTS =
      "SELECT name FROM pg_ls_dir('pg_wal', true, false) name WHERE name ~ '^[0-9A-F]{24}$'";

  /** Empty if no WAL is missing, a query fails, or the standby is still replaying. */
  public Optional<WalGap> gap() {
    return gapAfter(this::end);
  }

  /** For a standby that accepts no connections, by the files in its data directory. */
  public Optional<WalGap> gap(WalFiles files) {
    // Restored or rewound data may not have received its first record.
    return gapAfter(() -> {
      var start = ControlFile.backupStart(files.dataDir());
      return start.isPresent() ? start : files.lastRecordEnd();
    });
  }

  private interface End {
    Optional<Lsn> read() throws SQLException, IOException;
  }

  private Optional<WalGap> gapAfter(End end) {
    try {
      // Query the leader first. Both positions only advance, so this order never shows a false gap.
      var to = retained().from();
      return end.read().flatMap(from -> WalGap.between(from, to));
    } catch (SQLException | IOException e) {
      LOG.debug(
          "could not determine whether {} has removed WAL: {}", leader.server(), e.toString());
      return Optional.empty();
    }
  }

  /** Whether the standby may yet get that WAL from an archive; true if that is unknown. */
  public boolean hasArchive() {
    try (var connection = standby.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return !Sql.value(connection, "SHOW restore_command").equals(Optional.of(""));
    } catch (SQLException _) {
      return true;
    }
  }

  private Optional<Lsn> end() throws SQLException {
    try (var connection = standby.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.value(connection, END).map(Lsn::parse);
    }
  }

  /** From where the leader's WAL is complete. */
  public record Retained(Lsn from, long segmentBytes) {

    /** A checkpoint leaves holes: it skips an old segment that is not archived yet. */
    static Retained of(List<String> segments, Lsn position, long segmentBytes) {
      var starts = new TreeSet<Long>();
      segments.forEach(it -> starts.add(WalName.start(it, segmentBytes)));
      var from = position.bytes() / segmentBytes * segmentBytes;
      while (starts.contains(from - segmentBytes)) {
        from -= segmentBytes;
      }
      return new Retained(new Lsn(from), segmentBytes);
    }
  }

  public Retained retained() throws SQLException {
    try (var connection = leader.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      // The position comes first, because the listing can miss a segment that is being created.
      var row = Sql.rows(connection, POSITION, Sql::columns).getFirst();
      return Retained.of(
          Sql.rows(connection, SEGMENTS, it -> it.getString(1)),
          Lsn.parse(row.getFirst()),
          Long.parseLong(row.getLast()));
    }
  }
}
