package dev.matriarch.postgres.file;

import java.util.SortedMap;
import java.util.regex.Pattern;

/** Parameters as lines of a configuration file of PostgreSQL. */
public final class ParameterText {
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*(\\.[A-Za-z_][A-Za-z0-9_$]*)*");

  private ParameterText() {}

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
