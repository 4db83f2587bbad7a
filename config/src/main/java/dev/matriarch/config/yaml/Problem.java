package dev.matriarch.config.yaml;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A configuration error that prevents the agent from starting.
 *
 * @param path the key, such as {@code postgresql.listen}; empty for the whole file
 * @param value the configured value, never a password; {@link #MISSING} if there is none
 * @param allowed a sentence that says what to write instead
 * @param line counted from 1; 0 if unknown
 * @param origin the environment variable, or one of several files; empty for a single file
 */
public record Problem(String path, String value, String allowed, int line, String origin) {
  public static final String MISSING = "(missing)";
  public static final String HIDDEN = "(hidden)";

  public Problem(String path, String value, String allowed, int line) {
    this(path, value, allowed, line, "");
  }

  /** Appends another hint. */
  public Problem or(String sentence) {
    return new Problem(path, value, allowed + " " + sentence, line, origin);
  }

  /**
   * One line for a terminal or a log, {@code line 7: postgresql.listen is 'x': write host:port.}
   */
  public String format() {
    var places =
        Stream.of(origin, line > 0 ? "line " + line : "")
            .filter(it -> !it.isEmpty())
            .collect(Collectors.joining(", "));
    var where = places.isEmpty() ? "" : places + ": ";
    var what =
        switch (value) {
          case "" -> path;
          case MISSING -> path + " is missing";
          case HIDDEN -> path + " is invalid";
          default -> path + " is " + (value.startsWith("(") ? value : "'" + value + "'");
        };
    return where + (what.isEmpty() ? "" : what + ": ") + allowed;
  }

  @Override
  public String toString() {
    return format();
  }
}
