package dev.matriarch.protocol.model;

import java.util.List;
import java.util.stream.Collectors;

/** Writes commands that an operator pastes into a shell. */
public final class ShellWords {
  private ShellWords() {}

  public static String quoted(String word) {
    return word.matches("[\\w./=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** A line with which root runs the command as another operating-system user. */
  public static String asUser(String user, List<String> command) {
    return "runuser -u %s -- %s"
        .formatted(
            quoted(user),
            command.stream().map(ShellWords::quoted).collect(Collectors.joining(" ")));
  }
}
