package dev.matriarch.app.client;

import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.Optional;

/** Prompts the operator, and reads the answers from standard input. */
public final class Prompt {
  private final PrintWriter out;

  public Prompt(PrintWriter out) {
    this.out = out;
  }

  /**
   * Prompts for a line of text.
   *
   * @param otherwise the default, which the prompt shows
   */
  public String text(String question, String otherwise) {
    var answer = line("%s [%s]: ".formatted(question, otherwise));
    return answer.isEmpty() ? otherwise : answer;
  }

  /** Prompts for a line of text without a default. */
  public String text(String question) {
    return line(question + ": ");
  }

  /** Yes or no; an empty line means no. */
  public boolean confirm(String question) {
    while (true) {
      switch (line(question + " [y/N]: ").toLowerCase(Locale.ROOT)) {
        case "y", "yes" -> {
          return true;
        }
        case "n", "no", "" -> {
          return false;
        }
        default -> out.println("Error: invalid input");
      }
    }
  }

  /** Prompts for a password without echo. Without a terminal, reads the next line. */
  public String secret(String question) {
    return Optional.ofNullable(System.console())
        .filter(Console::isTerminal)
        .map(it ->
            Optional.ofNullable(it.readPassword("%s", question))
                .map(String::new)
                .orElseThrow(() -> new CliFailure("could not read the password")))
        .orElseGet(() -> line(question));
  }

  /** Reads no further than the end of the line: piped answers to later prompts follow it. */
  private String line(String question) {
    out.print(question);
    out.flush();
    try {
      var answer = new ByteArrayOutputStream();
      var next = System.in.read();
      if (next < 0) {
        throw new CliFailure(
            "could not read an answer from standard input. Use --force to skip the prompts.");
      }
      for (; next >= 0 && next != '\n'; next = System.in.read()) {
        answer.write(next);
      }
      return answer.toString(Charset.defaultCharset()).strip();
    } catch (IOException failure) {
      throw new CliFailure("could not read from standard input: " + failure);
    }
  }
}
