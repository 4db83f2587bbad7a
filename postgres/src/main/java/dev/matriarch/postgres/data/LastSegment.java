package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Archives the WAL segment with a demoted primary's shutdown checkpoint, which PostgreSQL leaves
 * out. Without it, a cluster that follows the archive is promoted before that record, and the
 * demoted one has diverged.
 *
 * <p>It is archived only once the server runs as a standby: that never continues the segment.
 *
 * @param timeout the member can begin no other operation meanwhile
 */
public record LastSegment(PgConnection local, Path dataDir, OsUser user, Duration timeout) {
  /**
   * The member's problem after a failure. Do not reword it: {@code demote-cluster} looks for this
   * text, because in the REST API its condition is like any other gap in the archive.
   */
  public static final String PROBLEM =
      "could not archive its last WAL segment as a primary, so a cluster that follows only the"
          + " archive may lack commits. See the agent's log";

  private static final String COMMAND =
      "SELECT setting FROM pg_settings WHERE name = 'archive_command'"
          + " AND current_setting('archive_mode') <> 'off'";

  /** Archives the segment of the checkpoint in {@code stopped}, as read before the start. */
  public Outcome archive(ControlData stopped) {
    var name = stopped.walFile(stopped.checkpoint().lsn().bytes());
    Optional<String> command;
    try (var connection = local.open(PgConnection.SHORT_JOB, timeout)) {
      command = Sql.value(connection, COMMAND).filter(it -> !it.isBlank());
    } catch (SQLException e) {
      return new Outcome.Failed("could not read archive_command: " + e.getMessage());
    }
    if (command.isEmpty()) {
      return new Outcome.Done("archive_command is not set");
    }
    var archive = new ArchiveCommand(command.get(), dataDir, user, timeout);
    var queue = new ArchiveQueue(dataDir);
    try {
      // With archive-async, pgBackRest takes only files that are queued.
      var added = queue.add(name);
      try {
        return outcome(archive.run(name), name);
      } finally {
        if (added) {
          queue.remove(name);
        }
      }
    } catch (IOException e) {
      return failed(name, e.toString());
    }
  }

  private static Outcome outcome(PgCommand.Result result, String name) {
    return switch (result) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 ->
          new Outcome.Done("archived " + name);
      case PgCommand.Result.Exited(_, _, var said) -> failed(name, said);
      case PgCommand.Result.TimedOut(_, var said) ->
          failed(name, "pg_ctl_timeout has expired: " + said);
      case PgCommand.Result.NotRun(var reason) -> failed(name, reason);
    };
  }

  private static Outcome failed(String name, String why) {
    return new Outcome.Failed("could not archive the last WAL segment %s: %s".formatted(name, why));
  }
}
