package dev.matriarch.backup.replay;

import dev.matriarch.postgres.os.ShortLines;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What the log of a {@link CopyServer} says about its recovery, which may have had several starts.
 */
public final class ReplayLog {
  /** {@code restore_command} prints this before the name of each file. */
  static final String REQUEST = "requesting";

  private static final String LSN = "(\\p{XDigit}+/\\p{XDigit}+)";
  private static final Pattern REQUESTED = Pattern.compile("^" + REQUEST + " ([0-9A-F]{24})$");
  private static final Pattern RESTORED = Pattern.compile("restored log file \"([0-9A-F]{24})\"");
  private static final Pattern CONSISTENT =
      Pattern.compile("consistent recovery state reached at " + LSN);
  private static final Pattern END = Pattern.compile("redo done at " + LSN);
  private static final Pattern COMMIT =
      Pattern.compile("last completed transaction was at log time (.*)");
  private static final Pattern FAILURE =
      Pattern.compile("(?:FATAL|PANIC): +((?!the database system is).*)");

  /** What {@code restore_command} prints when it ends the recovery on purpose. */
  private static final Pattern STOPPED = Pattern.compile("^stopping: (.*)");

  /** By the name, without a timeline, of the first segment that was read from each. */
  private final NavigableMap<String, Integer> timelines = new TreeMap<>();

  private String requested = "0".repeat(24);
  private Optional<Lsn> consistent = Optional.empty();
  private Optional<Lsn> end = Optional.empty();
  private Optional<String> lastCommit = Optional.empty();
  private Optional<String> failure = Optional.empty();
  private Optional<String> stopped = Optional.empty();
  private boolean isPromoted;
  private boolean hasMissedTarget;

  private ReplayLog() {}

  public static ReplayLog read(Path file) throws IOException {
    var log = new ReplayLog();
    try (var reader = ShortLines.of(file)) {
      reader.lines().forEach(log::add);
    }
    return log;
  }

  /** Shell code for {@code restore_command} that fails the recovery with this reason. */
  public static String stopWith(String reason) {
    return "{ echo 'stopping: %s' >&2; exit 126; }".formatted(reason);
  }

  private void add(String line) {
    if (line.contains("LOG:  starting PostgreSQL")) {
      failure = Optional.empty();
      stopped = Optional.empty();
    }
    first(FAILURE, line).ifPresent(it -> failure = Optional.of(it));
    // Later lines can quote the statements of users.
    isPromoted |= line.contains("LOG:  database system is ready to accept connections");
    if (isPromoted) {
      return;
    }
    hasMissedTarget |= endsBeforeTarget();
    stopped = stopped.or(() -> first(STOPPED, line));
    // PostgreSQL asks for a segment on each timeline that could have it, the newest first.
    first(REQUESTED, line)
        .filter(it -> it.substring(8).compareTo(requested.substring(8)) > 0)
        .ifPresent(it -> requested = it);
    first(RESTORED, line)
        .filter(it -> timelineOf(it) != WalName.timeline(it))
        .ifPresent(it -> timelines.put(it.substring(8), WalName.timeline(it)));
    consistent = consistent.or(() -> first(CONSISTENT, line).map(Lsn::parse));
    first(END, line).ifPresent(it -> end = Optional.of(Lsn.parse(it)));
    first(COMMIT, line).ifPresent(it -> lastCommit = Optional.of(it));
  }

  /** The time of the last commit, unless none was replayed. */
  public Optional<String> lastCommit() {
    return lastCommit;
  }

  /** Why the server has exited. */
  String failure() {
    return stopped
        .or(() -> failure)
        // PostgreSQL's text for the status with which restore_command ends the recovery.
        .map(it -> it.replace("command not executable", "pgBackRest cannot read the file"))
        .orElse("PostgreSQL has exited without an error");
  }

  /** Whether any start has run out of WAL before its target. */
  public boolean hasMissedTarget() {
    return hasMissedTarget;
  }

  /** Whether the last start has done so. */
  boolean endsBeforeTarget() {
    return failure().startsWith("recovery ended before");
  }

  /** The latest segment that PostgreSQL has asked for. */
  String requested() {
    return requested;
  }

  /** The end of the backup. */
  Optional<Lsn> consistent() {
    return consistent;
  }

  /** The start of the last record that was read. */
  Optional<Lsn> end() {
    return end;
  }

  /** The timeline from which a segment was read. That in its name is ignored. */
  int timelineOf(String segment) {
    return Objects.requireNonNullElse(timelines.floorEntry(segment.substring(8)), Map.entry("", 0))
        .getValue();
  }

  private static Optional<String> first(Pattern pattern, String text) {
    var matcher = pattern.matcher(text);
    return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
  }
}
