package dev.matriarch.actors.replay;

import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Finds a DROP DATABASE or DROP TABLESPACE that a recovery has replayed without its commit.
 * PostgreSQL stops only at the first commit after a target time, and these commands delete files
 * before they commit. The recovery must then be repeated, up to the first record of the command.
 */
record ReplayedDrop(CopyServer server, PgBackRest pgBackRest, ReplayLog log) {
  /** Whether to search at all: the WAL since the last commit can be very long. */
  private static final String IS_SUSPECTED =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_database WHERE datconnlimit = -2
          OR dattablespace = 1663 AND (pg_catalog.pg_stat_file('base/' || oid, true)).size IS NULL
        UNION ALL SELECT FROM pg_catalog.pg_tablespace
          WHERE oid >= 16384 AND (pg_catalog.pg_stat_file('pg_tblspc/' || oid, true)).size IS NULL
      )::text AS suspected
      """;

  /**
   * Prints the last commit in a range of WAL, and the first record after it that drops something or
   * marks a database as invalid. pg_waldump reads only one timeline, so all files get the same.
   */
  private static final String SCAN =
      """
      waldump=$1 stanza=$2 data=$3 start=$4 end=$5
      shift 5
      directory=$(mktemp -d) || exit
      trap 'rm -r "$directory"' EXIT
      for it; do
        pgbackrest --stanza="$stanza" --pg1-path="$data" --log-level-console=off --log-level-stderr=error --no-archive-async archive-get "$it" "$directory/00000001${it#????????}" || exit
      done
      { LC_ALL=C "$waldump" --path="$directory" --start="$start" --end="$end" || echo failed; } | awk '
        /^rmgr: Transaction .* desc: COMMIT/ { commit = "commit"; drop = "" }
        !drop && /^rmgr: (Database|Tablespace) .* desc: DROP|^rmgr: Heap .* desc: INPLACE .* rel 1664\\// { drop = $0 }
        /^failed$/ { status = 1 }
        END { print commit; print drop; exit status }'
      """;

  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(3);
  private static final Pattern RECORD = Pattern.compile("lsn: (\\p{XDigit}+/\\p{XDigit}+)");

  /**
   * Reads the archive backwards, from the end of the recovery to its last commit. The server must
   * be stopped. It blocks.
   *
   * @return the first record of the command, unless a commit or the backup's end came after it
   */
  Optional<Lsn> find() {
    var consistent = log.consistent();
    var end = log.end();
    if (consistent.isEmpty()
        || end.isEmpty()
        || end.get().compareTo(consistent.get()) <= 0
        || !isSuspected()) {
      return Optional.empty();
    }
    var tools = server.tools();
    var data = server.directory();
    var first = consistent.get().bytes();
    var last = end.get().bytes();
    long size = ControlFile.read(data).map(ControlData::walSegmentBytes).orElseThrow();
    var environment = new HashMap<>(tools.user().environment());
    environment.putAll(pgBackRest.overrides());
    var waldump = tools.binaries().program("pg_waldump");

    var drop = Optional.<Lsn>empty();
    // Each range has two segments and overlaps the next, because a record can span segments.
    for (var segment = (last & -size) - size; ; segment -= size) {
      var from = new Lsn(Math.max(segment, first));
      var to = new Lsn(Math.min(segment + 2 * size, last));
      var argv = new ArrayList<>(List.of("sh", "-c", SCAN, "sh", waldump, pgBackRest.stanza()));
      argv.addAll(List.of(data.toString(), from.format(), to.format()));
      for (var at = from.bytes() & -size; at < to.bytes(); at += size) {
        argv.add(WalName.segment(log.timelineOf(WalName.segment(0, at, size)), at, size));
      }
      var found = run(new PgCommand(tools.user().switchTo(), argv, environment));
      var record = ReplayLog.first(RECORD, found).map(Lsn::parse);
      drop = record.isPresent() ? record : drop;
      if (found.startsWith("commit") || segment <= first) {
        return drop;
      }
    }
  }

  /** Single-user mode needs no role, and the copy's roles may differ from the member's. */
  private boolean isSuspected() {
    var tools = server.tools();
    var sql =
        new SingleUser(
            tools.binaries(), tools.user(), server.directory(), server.host().agentDir());
    return switch (sql.run(IS_SUSPECTED)) {
      case Outcome.Done(var output) -> output.contains("suspected = \"true\"");
      case Outcome.Failed(var reason) ->
          throw new StepFailure("could not check the recovered databases: " + reason);
    };
  }

  private static String run(PgCommand command) {
    return switch (command.outcome(command.runWhileActive(IDLE_TIMEOUT, PgCommand.Listener.NONE))) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) ->
          throw new StepFailure(
              "the restored data lacks a database or tablespace, and the search for its DROP in the WAL archive failed: %s. Try again, or choose a time before the last commit"
                  .formatted(reason));
    };
  }
}
