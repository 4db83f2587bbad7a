package dev.matriarch.actors.restore;

import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Finds a DROP DATABASE or DROP TABLESPACE that a recovery has replayed without its commit.
 * PostgreSQL stops only at the first commit after a target time, and these commands delete files
 * before they commit. The recovery must then be repeated, up to the first record of the command.
 */
public final class ReplayedDrop {
  /** Whether to search at all: the WAL since the last commit can be very long. */
  public static final String IS_SUSPECTED =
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
  private static final String LSN = "(\\p{XDigit}+/\\p{XDigit}+)";
  private static final Pattern RECORD = Pattern.compile("lsn: " + LSN);
  private static final Pattern RESTORED = Pattern.compile("restored log file \"([0-9A-F]{24})\"");
  private static final Pattern CONSISTENT =
      Pattern.compile("consistent recovery state reached at " + LSN);
  private static final Pattern END = Pattern.compile("redo done at " + LSN);

  /** By the name, without a timeline, of the first segment that was read from each. */
  private final NavigableMap<String, Integer> timelines = new TreeMap<>();

  private Optional<Lsn> consistent = Optional.empty();
  private Optional<Lsn> end = Optional.empty();

  /** The settings that end a recovery just before this record. */
  public static Map<String, String> stoppingBefore(Lsn drop) {
    return Map.of("recovery_target_lsn", drop.format(), "recovery_target_inclusive", "off");
  }

  /** Takes the lines of the recovery's log. */
  public synchronized void observe(String line) {
    if (end.isPresent()) {
      return;
    }
    first(RESTORED, line)
        .filter(it -> timelineOf(it) != WalName.timeline(it))
        .ifPresent(it -> timelines.put(it.substring(8), WalName.timeline(it)));
    consistent = consistent.or(() -> first(CONSISTENT, line).map(Lsn::parse));
    end = first(END, line).map(Lsn::parse);
  }

  /**
   * Reads the archive backwards, from the end of the recovery to its last commit. It blocks.
   *
   * @param variables for pgBackRest
   * @return the first record of the command, unless a commit or the backup's end came after it
   */
  public synchronized Optional<Lsn> find(
      PostgresInstallation.Tools tools, Path data, String stanza, Map<String, String> variables) {
    if (consistent.isEmpty() || end.isEmpty() || end.get().compareTo(consistent.get()) <= 0) {
      return Optional.empty();
    }
    var first = consistent.get().bytes();
    var last = end.get().bytes();
    long size = ControlFile.read(data).map(ControlData::walSegmentBytes).orElseThrow();
    var environment = new HashMap<>(tools.user().environment());
    environment.putAll(variables);
    var waldump = tools.binaries().program("pg_waldump");

    var drop = Optional.<Lsn>empty();
    // Each range has two segments and overlaps the next, because a record can span segments.
    for (var segment = (last & -size) - size; ; segment -= size) {
      var from = new Lsn(Math.max(segment, first));
      var to = new Lsn(Math.min(segment + 2 * size, last));
      var argv = new ArrayList<>(List.of("sh", "-c", SCAN, "sh", waldump, stanza));
      argv.addAll(List.of(data.toString(), from.format(), to.format()));
      for (var at = from.bytes() & -size; at < to.bytes(); at += size) {
        argv.add(WalName.segment(timelineOf(WalName.segment(0, at, size)), at, size));
      }
      var found = run(new PgCommand(tools.user().switchTo(), argv, environment));
      var record = first(RECORD, found).map(Lsn::parse);
      drop = record.isPresent() ? record : drop;
      if (found.startsWith("commit") || segment <= first) {
        return drop;
      }
    }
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

  private int timelineOf(String segment) {
    return Objects.requireNonNullElse(timelines.floorEntry(segment.substring(8)), Map.entry("", 0))
        .getValue();
  }

  private static Optional<String> first(Pattern pattern, String text) {
    return pattern.matcher(text).results().findFirst().map(it -> it.group(1));
  }
}
