package dev.matriarch.protocol.postgres;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A client's transaction that has run for a while.
 *
 * @param details for the operator, such as its user and its age
 */
public record OpenTransaction(int pid, String details) {
  private static final int NAMED_MAX = 3;

  /** Names the first few. The list need not be complete. */
  public static String describe(List<OpenTransaction> some) {
    return some.stream()
            .limit(NAMED_MAX)
            .map(it -> "pid %d, %s".formatted(it.pid, it.details))
            .collect(Collectors.joining("; "))
        + (some.size() > NAMED_MAX
            ? "; and at least %d more".formatted(some.size() - NAMED_MAX)
            : "");
  }
}
