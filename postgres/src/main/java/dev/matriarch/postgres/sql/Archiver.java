package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Queries about the server's WAL archiver. */
public final class Archiver {
  private static final String SETTINGS =
      """
      SELECT current_setting('archive_mode') = 'on',
             pg_size_bytes(current_setting('wal_segment_size'))\
      """;

  private static final String FAILURE =
      """
      SELECT current_setting('archive_command'), last_archived_wal,
             last_archived_time > pg_postmaster_start_time() IS NOT TRUE
        FROM pg_stat_archiver
       WHERE last_failed_wal = ? AND last_failed_time > coalesce(last_archived_time, '-infinity')\
      """;

  private static final String SWITCH =
      """
      SELECT pg_switch_wal()
       WHERE pg_current_wal_insert_lsn() < ?::pg_lsn AND current_setting('archive_mode') <> 'off'\
      """;

  private static final String FAILING =
      """
      SELECT last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver\
      """;

  /**
   * The settings that only a restart changes.
   *
   * @param isOn false also for {@code always}, where each standby archives by itself
   */
  public record Settings(boolean isOn, long segmentBytes) {}

  /**
   * The archiver's last attempt has failed.
   *
   * @param isFirstAttempt whether it has archived nothing since the server started or crashed
   */
  public record Failure(String command, Optional<String> lastArchived, boolean isFirstAttempt) {}

  private Archiver() {}

  public static Settings settings(Connection connection) throws SQLException {
    return Sql.row(connection, SETTINGS, row -> new Settings(row.getBoolean(1), row.getLong(2)));
  }

  /** Whether {@code archive_mode} is {@code on} or {@code always}. */
  public static boolean isEnabled(Connection connection) throws SQLException {
    return Sql.row(
        connection, "SELECT current_setting('archive_mode') <> 'off'", row -> row.getBoolean(1));
  }

  /** Whether the archiver's last attempt failed. */
  public static boolean isFailing(Connection connection) throws SQLException {
    return Sql.row(connection, FAILING, row -> row.getBoolean(1));
  }

  public static Optional<Failure> failureOn(Connection connection, String file)
      throws SQLException {
    return Sql.rows(
            connection,
            FAILURE,
            row -> new Failure(row.getString(1), Sql.text(row, 2), row.getBoolean(3)),
            file)
        .stream()
        .findFirst();
  }

  /** Switches to a new WAL segment if the server archives, and its WAL ends before {@code end}. */
  public static void switchBefore(Connection connection, Lsn end) throws SQLException {
    Sql.execute(connection, SWITCH, end.toString());
  }
}
