package dev.matriarch.postgres.conf;

import java.util.Map;

/**
 * Keeps statements out of PostgreSQL's log. By default it logs each one that fails, such as an
 * {@code ALTER ROLE} with its password.
 */
public final class StatementLogging {
  private static final String PARAMETER = "log_min_error_statement";

  private StatementLogging() {}

  /** What to set, unless the operator's own files do. */
  public static Map<String, String> defaults(ConfLocation place) {
    return ChosenParameters.in(place).contains(PARAMETER) ? Map.of() : Map.of(PARAMETER, "panic");
  }
}
