package dev.matriarch.protocol.status;

/**
 * What an agent reports about one PgBouncer process on its host.
 *
 * @param hold the number of the last {@link Hold} that the agent has acted on, or 0
 */
public record PoolerReport(State state, long hold) {
  public enum State {
    /** Its console does not answer, or it does not route to the last known primary. */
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
