package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.ARCHIVE;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.ShellProgram;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Whether WAL archiving works on a primary, and could work on a standby after its promotion. The
 * archive commands are never run.
 */
record ArchiveChecks(AgentUser account) {
  private static final String PARAMETERS =
      """
      SELECT name, setting FROM pg_settings
       WHERE name IN ('archive_mode', 'archive_command', 'archive_library', 'restore_command')\
      """;

  /** The oldest file is archived first, so a failure is over when its file is no longer ready. */
  private static final String ARCHIVER =
      """
      SELECT pg_is_in_recovery() AND current_setting('archive_mode') <> 'always', last_archived_wal,
             (SELECT last_failed_wal FROM pg_ls_archive_statusdir() WHERE name = last_failed_wal || '.ready'),
             count(*), coalesce(min(modification) < now() - interval '5 minutes', false)
        FROM pg_stat_archiver LEFT JOIN pg_ls_archive_statusdir() ON name LIKE '%.ready'
       GROUP BY last_archived_wal, last_failed_wal\
      """;

  List<Finding> run(PostgresSettings settings, DynamicSettings dynamic, String scope) {
    if (RunningPostmaster.find(settings.dataDir()).isEmpty()) {
      var parameters = EffectiveParameters.of(dynamic, settings, scope);
      var findings = new ArrayList<>(configured(parameters));
      if (isOn(parameters)) {
        findings.add(
            ARCHIVE.unknown(
                "archiving was not checked: PostgreSQL is not running", HostChecks.AFTER_START));
      }
      return List.copyOf(findings);
    }
    try (var connection =
        PgConnection.local(settings).open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      var parameters = new HashMap<String, String>();
      Sql.rows(connection, PARAMETERS, Sql::columns)
          .forEach(it -> parameters.put(it.get(0), it.get(1)));
      var findings = new ArrayList<>(configured(parameters));
      if (isOn(parameters)) {
        findings.add(Sql.row(connection, ARCHIVER, ArchiveChecks::archiver));
      }
      return List.copyOf(findings);
    } catch (SQLException e) {
      return List.of(
          ARCHIVE.unknown(
              "could not query the archiver: " + e.getMessage(),
              "Make sure that the superuser can log in to the local server."));
    }
  }

  private static Finding archiver(ResultSet row) throws SQLException {
    return row.getBoolean(1)
        ? ARCHIVE.ok("archive_mode is on; this standby archives after a promotion")
        : progress(Sql.text(row, 2), Sql.text(row, 3), row.getBoolean(5) ? row.getLong(4) : 0);
  }

  private static boolean isOn(Map<String, String> parameters) {
    return !parameters.getOrDefault("archive_mode", "off").matches("(?i)off|false|no|0");
  }

  List<Finding> configured(Map<String, String> parameters) {
    var findings = new ArrayList<Finding>();
    if (!isOn(parameters)) {
      findings.add(
          ARCHIVE.note(
              "archive_mode is off",
              "Point-in-time recovery needs a WAL archive: see production/backup.md in the"
                  + " manual."));
    } else if (parameters.getOrDefault("archive_library", "").isBlank()) {
      var command = parameters.getOrDefault("archive_command", "");
      if (command.isBlank()) {
        findings.add(
            ARCHIVE.error(
                "archive_mode is on and archive_command is empty, so WAL fills the disk",
                "Set archive_command with `matriarch edit-config -p`, or turn archive_mode off."));
      }
      missingProgram("archive_command", command).ifPresent(findings::add);
    }
    missingProgram("restore_command", parameters.getOrDefault("restore_command", ""))
        .ifPresent(findings::add);
    return findings;
  }

  private Optional<Finding> missingProgram(String name, String command) {
    return ShellProgram.missing(command, account.switchTo())
        .map(program ->
            ARCHIVE.error(
                "%s runs %s, which user %s cannot execute on this host"
                    .formatted(name, program, account.name()),
                "Install it on every member, or correct %s.".formatted(name)));
  }

  /**
   * Judges a running archiver.
   *
   * @param backlog the files that wait, if the oldest has waited for five minutes
   */
  private static Finding progress(
      Optional<String> archived, Optional<String> failing, long backlog) {
    var hint = "PostgreSQL's log has the output of archive_command. Check the archive.";
    if (failing.isPresent()) {
      return ARCHIVE.error("could not archive " + failing.get(), hint);
    }
    if (backlog > 0) {
      return ARCHIVE.warning(
          "%d WAL files are waiting to be archived, the oldest for more than 5 minutes"
              .formatted(backlog),
          hint);
    }
    return archived
        .map(it -> ARCHIVE.ok("the last archived file is " + it))
        .orElseGet(() ->
            ARCHIVE.unknown(
                "this server has not archived a file yet",
                "Run `SELECT pg_switch_wal()` on the primary, then this command again."));
  }
}
