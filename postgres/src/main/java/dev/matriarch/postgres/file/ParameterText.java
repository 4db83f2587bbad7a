package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Parameters as lines of a configuration file of PostgreSQL. */
public final class ParameterText {
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*(\\.[A-Za-z_][A-Za-z0-9_$]*)*");

  private static final Pattern LINE = Pattern.compile("(?m)^([a-z_][\\w.]*) = '([^\\\\\\n]*)'$");

  private ParameterText() {}

  /**
   * The lines that {@link #of} has written, except those with escapes; none if the file is
   * unreadable.
   */
  public static SortedMap<String, String> read(Path file) {
    try {
      var settings = new TreeMap<String, String>();
      LINE.matcher(Files.readString(file))
          .results()
          .forEach(it -> settings.put(it.group(1), it.group(2).replace("''", "'")));
      return settings;
    } catch (IOException _) {
      return new TreeMap<>();
    }
  }

  public static String of(SortedMap<String, String> settings) {
    var text = new StringBuilder();
    settings.forEach((name, value) -> {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException(
            "'%s' is not a valid PostgreSQL parameter name".formatted(name));
      }
      text.append(name).append(" = ").append(quote(value)).append('\n');
    });
    return text.toString();
  }

  /** Quoted as the server reads it back (guc-file.l); a line break is written as an escape. */
  public static String quote(String value) {
    if (value.indexOf('\0') >= 0) {
      throw new IllegalArgumentException("a parameter value cannot contain a NUL character");
    }
    return "'"
        + value.replace("\\", "\\\\").replace("'", "''").replace("\n", "\\n").replace("\r", "\\r")
        + "'";
  }
}
