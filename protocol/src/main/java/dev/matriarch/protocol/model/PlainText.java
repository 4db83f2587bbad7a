package dev.matriarch.protocol.model;

import java.util.regex.Pattern;

/**
 * Makes a name or a message from a server, a file or a client fit for one line of output. Its line
 * breaks must not pass for another line, row or command.
 */
public final class PlainText {
  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");
  private static final Pattern SPACES = Pattern.compile(" {2,}");

  private PlainText() {}

  /** Replaces each character that could break, reorder or restyle the line with a space. */
  public static String line(String text) {
    return UNPRINTABLE.matcher(text).replaceAll(" ");
  }

  /** As {@link #line}, without the indentation and padding of a message with several lines. */
  public static String compact(String text) {
    return SPACES.matcher(line(text)).replaceAll(" ").strip();
  }
}
