package dev.matriarch.app;

import dev.matriarch.app.agent.Agent;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * Starts {@code run FILE} without the command line parser, whose classes are too old for the AOT
 * cache: a restarted leader's lease is running out. {@link Matriarch} handles all else.
 */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    setLocale();
    if (args.length == 2 && args[0].equals("run") && args[1].matches("[^-@].*")) {
      System.exit(Agent.run(Optional.of(Path.of(args[1]))));
    }
    Matriarch.main(args);
  }

  /** The host's locale would translate the JDBC driver's messages, and change digits and case. */
  static void setLocale() {
    Locale.setDefault(Locale.US);
  }
}
