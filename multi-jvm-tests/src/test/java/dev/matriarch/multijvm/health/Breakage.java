package dev.matriarch.multijvm.health;

import java.sql.SQLException;
import java.util.Optional;

/**
 * One way of being broken, and what must follow within a minute.
 *
 * @param cause a regular expression that {@code list}, {@code doctor} and an alert must each match;
 *     empty if the agents must cure the fault, so that nothing is left to report
 */
record Breakage(String name, Optional<String> cause, Effect effect, Injection injection) {
  enum Effect {
    /** Clients wait or are refused, but all health checks pass, so that no session is ended. */
    CONGESTION,
    /** No member commits, and that is critical. All health checks pass, so that reads go on. */
    COMMITS_WAIT,
    /** An open session on the primary survives. */
    PRIMARY_STAYS,
    /** Some member commits, if necessary after a restart or failover. */
    WRITES_RESUME,
    OUTAGE;

    boolean keepsChecksPassing() {
      return this == CONGESTION || this == COMMITS_WAIT;
    }

    boolean stopsCommits() {
      return this == OUTAGE || this == COMMITS_WAIT;
    }
  }

  interface Injection {
    void apply(Scene scene) throws SQLException;
  }

  static Breakage reported(String name, String cause, Effect effect, Injection injection) {
    return new Breakage(name, Optional.of(cause), effect, injection);
  }

  static Breakage cured(String name, Effect effect, Injection injection) {
    return new Breakage(name, Optional.empty(), effect, injection);
  }
}
