package dev.matriarch.postgres.data;

import dev.matriarch.protocol.status.server.Rebuilding;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The progress of pg_basebackup or pg_rewind, parsed from their {@code --progress} output. The
 * messages are English, because programs run with {@code LC_ALL=C}.
 *
 * @param state the latest message, for the log
 * @param changing pg_rewind has printed the message that precedes its first change
 * @param received all data has arrived, and only the local fsync remains
 * @param complete the program has exited, and all its output was read
 */
record ProgressOutput(String state, boolean changing, boolean received, boolean complete) {
  static final ProgressOutput NONE = new ProgressOutput("in progress", false, false, false);

  private static final Pattern FIGURE = Pattern.compile("\\s*(\\d+)/(\\d+) kB \\(\\d+%\\).*");
  private static final Pattern MESSAGE = Pattern.compile("pg_\\w+: (\\w+: )?(.*)");
  private static final Duration WORTH_SAYING = Duration.ofSeconds(5);

  /** Parses a progress line, which the programs print once a second. */
  static Optional<Rebuilding.Amount> amount(String line) {
    var figure = FIGURE.matcher(line);
    return figure.matches()
        ? Optional.of(new Rebuilding.Amount(bytes(figure.group(1)), bytes(figure.group(2))))
        : Optional.empty();
  }

  private static long bytes(String kilobytes) {
    return Long.parseLong(kilobytes) * 1024;
  }

  ProgressOutput at(Rebuilding.Amount amount) {
    return new ProgressOutput(amount.text(), changing, received, complete);
  }

  /** After a line that is no {@link #amount}. */
  ProgressOutput after(String line) {
    var message = MESSAGE.matcher(line);
    return new ProgressOutput(
        message.matches() ? message.group(2) : line.strip(),
        changing || line.contains("need to copy"),
        received || line.contains("syncing "),
        complete);
  }

  /** The program has ended. */
  ProgressOutput outputEnded() {
    return new ProgressOutput(state, changing, received, true);
  }

  /** Whether pg_rewind, which has ended or was killed, has left the directory as it was. */
  boolean hasChangedNothing() {
    return complete && !changing;
  }

  /**
   * The progress as text for the log.
   *
   * @param unchanged the time since the last output
   */
  String text(Duration unchanged) {
    return unchanged.compareTo(WORTH_SAYING) < 0
        ? state
        : "%s (unchanged for %d s)".formatted(state, unchanged.toSeconds());
  }
}
