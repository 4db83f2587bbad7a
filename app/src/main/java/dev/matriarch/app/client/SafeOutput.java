package dev.matriarch.app.client;

import java.io.PrintWriter;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/**
 * The standard output and error of every command. What they print comes from servers, where any
 * role can choose names, so it must not control the terminal. Control characters other than the
 * line feed and the tab are written as JSON escapes them, which leaves the values in JSON intact.
 */
public final class SafeOutput extends PrintWriter {
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\n\\t]]");

  private final PrintWriter target;

  public SafeOutput(PrintWriter target) {
    super(target, true);
    this.target = target;
  }

  /** Runs a command with these writers. Afterward, the parser may print its help in color. */
  public static int during(CommandLine root, IntSupplier command) {
    var out = root.getOut();
    var err = root.getErr();
    root.setOut(new SafeOutput(out)).setErr(new SafeOutput(err));
    try {
      return command.getAsInt();
    } finally {
      root.setOut(out).setErr(err);
    }
  }

  /** For a command's own escape sequences, and for data that must stay as it is. */
  public static PrintWriter unfiltered(PrintWriter writer) {
    return writer instanceof SafeOutput safe ? safe.target : writer;
  }

  public static String escaped(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(
            it -> Matcher.quoteReplacement("\\u%04x".formatted((int) it.group().charAt(0))));
  }

  @Override
  public void write(String text, int offset, int length) {
    target.write(escaped(text.substring(offset, offset + length)));
  }

  @Override
  public void write(char[] text, int offset, int length) {
    write(new String(text, offset, length));
  }

  @Override
  public void write(int character) {
    write(String.valueOf((char) character));
  }
}
