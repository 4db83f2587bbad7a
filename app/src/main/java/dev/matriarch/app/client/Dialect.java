package dev.matriarch.app.client;

import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The name under which the program was started. It decides the prompts, the exit status and the
 * output that scripts parse.
 */
public enum Dialect {
  MATRIARCH,

  /** As Patroni's command, which exits with 0 after it has printed that an agent refused. */
  PATRONICTL;

  public static Dialect of(CommandSpec command) {
    return named(command.root().name());
  }

  public static Dialect named(String program) {
    return program.equals(PATRONICTL.program()) ? PATRONICTL : MATRIARCH;
  }

  public String program() {
    return name().toLowerCase(Locale.ROOT);
  }

  public boolean isPatroni() {
    return this == PATRONICTL;
  }
}
