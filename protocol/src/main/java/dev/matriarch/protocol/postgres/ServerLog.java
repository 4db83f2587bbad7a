package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.PlainText;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds in PostgreSQL's log why a server does not start or replicate. The result is shown without a
 * login, so it has no SQL, no errors of sessions, and no quoted text other than names and paths.
 */
public final class ServerLog {
  private static final int LENGTH_MAX = 300;

  /**
   * Severity and message in csvlog, jsonlog and stderr. There only the first label of a line
   * counts, and a line that continues a message begins with a tab.
   */
  private static final List<Pattern> FORMATS =
      List.of(
          Pattern.compile("^\\d{4}-[^,]{18,32},.*?,\\d+,([A-Z]+),\\w{5},\"(.*?)(?:\",[,\"]|$)"),
          Pattern.compile(
              "^\\{\"timestamp\".*?\"error_severity\":\"(\\w+)\".*?\"message\":\"(.*?)(?:\",\"|\\\\n)"),
          Pattern.compile("^(?!\t).*?(\\p{Lu}+):  (?:[0-9A-Z]{5}: )?(.*)"));

  private static final Pattern REPLICATION =
      Pattern.compile(
          "(streaming replication receiver \\S+ )?could not (connect to the primary|start WAL"
              + " streaming|receive (data from WAL stream|timeline history)|write to (WAL|log)"
              + " segment|restore file)|database system identifier differs|highest timeline|new"
              + " timeline \\d+ (forked|is not)|terminating walreceiver due to timeout|invalid"
              + " connection string");

  /** PostgreSQL logs these as LOG, before a FATAL that does not give the reason. */
  private static final Pattern CONFIGURATION =
      Pattern.compile(
          "could not open configuration|syntax error in file|unrecognized configuration"
              + " parameter|invalid value for parameter");

  private static final Pattern UNREADABLE_WAL =
      Pattern.compile("could not read from (log|WAL) segment");

  /**
   * These are shown only if there is nothing better. The end of valid WAL may look like this too.
   */
  private static final Pattern VAGUE =
      Pattern.compile(
          "configuration file .* contains errors|incorrect resource manager|record with incorrect"
              + " prev-link|invalid (magic number|resource manager)|startup process .* by signal"
              + "|"
              + UNREADABLE_WAL.pattern());

  private static final Pattern OF_SESSION =
      Pattern.compile(
          "the database system is|terminating |canceling |.*authentication failed|.*pg_hba.conf"
              + " (entry|rejects)|(role|database) \"|sorry, |too many connections|remaining"
              + " connection|connection to client|unsupported frontend|no PostgreSQL"
              + " user|permission denied");

  private static final Pattern DAMAGE =
      Pattern.compile(
          "could not (locate (a valid|required) checkpoint record|find redo location)|WAL contains"
              + " references to invalid pages|invalid page in block|requested timeline \\d+ (is not"
              + " a child|does not contain)|WAL ends before|replication checkpoint has wrong"
              + " magic|replication slot file .* has wrong magic");

  private static final Pattern HOST_OBSTACLE =
      Pattern.compile(
          "lock file \"|pre-existing shared memory block|could not create any \\S+ sockets");

  /** The text before the first quotation that could be a password, a command or a user's data. */
  private static final Pattern PUBLIC =
      Pattern.compile(
          "(?:parameter \"lc_\\w+\":"
              + " \"[\\w.@-]*\"|(?:file|directory|library|parameter|slot|user|role|server"
              + " at|host|host name|socket|receiver) \"[\\w./$:-]*\"|\\w's |[^\"'])*+");

  private ServerLog() {}

  /**
   * The last message that explains a failure.
   *
   * @param hasSessions clients could connect, so an unknown FATAL message may be theirs
   */
  public static Optional<String> cause(String log, boolean hasSessions) {
    var cause = Optional.<String>empty();
    var vague = Optional.<String>empty();
    for (var line : log.split("\n", -1)) {
      var entry = FORMATS.stream().map(it -> it.matcher(line)).filter(it -> it.find()).findFirst();
      if (entry.isPresent() && Set.of("LOG", "FATAL", "PANIC").contains(entry.get().group(1))) {
        var message = entry.get().group(2).replace("\"\"", "\"").replace("\\\"", "\"");
        if (VAGUE.matcher(message).lookingAt()) {
          vague = Optional.of(message);
        } else if (explains(entry.get().group(1), message, hasSessions)) {
          cause = Optional.of(message);
        }
      }
    }
    return (cause.isPresent() ? cause : vague).map(ServerLog::redacted);
  }

  /** Whether a {@link #cause} blames the content of the data directory, which a clone replaces. */
  public static boolean showsDamage(String cause) {
    return DAMAGE.matcher(cause).lookingAt();
  }

  /**
   * Whether a failure quotes a server that could not get a lock file or a socket, and so has not
   * read the data.
   */
  public static boolean showsHostObstacle(String failure) {
    return HOST_OBSTACLE.matcher(failure).find();
  }

  /**
   * Whether a {@link #cause} is a WAL file that is too short, as after a power loss, or unreadable.
   * Streaming does not repair that, but it may be the disk's fault.
   */
  public static boolean showsUnreadableWal(String cause) {
    return UNREADABLE_WAL.matcher(cause).lookingAt();
  }

  /** Whether a {@link #cause} says that the next WAL record does not continue the replayed WAL. */
  public static boolean showsOtherWal(String cause) {
    return cause.startsWith("record with incorrect prev-link");
  }

  private static boolean explains(String severity, String message, boolean hasSessions) {
    if (severity.equals("PANIC") || REPLICATION.matcher(message).lookingAt()) {
      return true;
    }
    return !hasSessions
        && (severity.equals("FATAL")
            ? !OF_SESSION.matcher(message).lookingAt()
            : CONFIGURATION.matcher(message).lookingAt());
  }

  /** A message of PostgreSQL up to the first quotation that could be a secret. */
  public static String redacted(String message) {
    var shown = PUBLIC.matcher(message).region(0, Math.min(message.length(), LENGTH_MAX));
    var end = shown.lookingAt() ? shown.end() : 0;
    return PlainText.line(message.substring(0, end)) + (end < message.length() ? "[...]" : "");
  }
}
