package dev.matriarch.protocol.status;

import java.util.Optional;

/**
 * What an agent reports about one PgBouncer process on its host.
 *
 * @param hold the number of the last {@link Hold} that the agent has acted on, or 0
 * @param logins empty until its configuration is known, and from an older agent
 */
public record PoolerReport(State state, long hold, Optional<Logins> logins) {
  /**
   * How the process authenticates clients.
   *
   * @param managed its configuration includes the agent's login settings
   * @param readsCatalog the lookup role runs a query other than the agent's function
   */
  public record Logins(boolean managed, boolean readsCatalog) {}

  public PoolerReport(State state, long hold) {
    this(state, hold, Optional.empty());
  }

  public PoolerReport with(Optional<Logins> known) {
    return new PoolerReport(state, hold, known);
  }

  /**
   * For a process whose clients do not get to the primary. The leader must still learn of its
   * pause.
   */
  public PoolerReport lockedOut() {
    return holds() ? this : new PoolerReport(State.UNAVAILABLE, hold, logins);
  }

  public enum State {
    /**
     * Its console does not answer, or it does not route or cannot log in to the last known primary.
     */
    UNAVAILABLE,
    OPEN,
    /** A pause is prepared or requested, but transactions may still be running. */
    PAUSING,
    PAUSED
  }

  public boolean routes() {
    return state != State.UNAVAILABLE;
  }

  public boolean holds() {
    return state == State.PAUSING || state == State.PAUSED;
  }
}
