package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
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

  /** The archiver tries a file three times, one second apart, and then pauses. */
  private static final String STUCK =
      """
      SELECT last_failed_wal, last_archived_wal FROM pg_stat_archiver
       WHERE last_failed_time > last_archived_time + interval '1.5 s'\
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

  /** The archiver has failed on one file since it last archived another. */
  public record Stuck(String failed, String archived) {}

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

  public static Optional<Stuck> stuck(Connection connection) throws SQLException {
    return Sql.rows(connection, STUCK, row -> new Stuck(row.getString(1), row.getString(2)))
        .stream()
        .findFirst();
  }
}
